//go:build linux

package faults

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/chaos/history"
	"github.com/honua-io/honua-gitops/test/lib/cell"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

const (
	// compactionTime is how long the nodes take to shorten their logs after an erasure.
	compactionTime = 2 * time.Second
	// pastRaftTimeout is longer than the five seconds for which a leader waits for a small snapshot's confirmation.
	pastRaftTimeout = 7 * time.Second
)

// erase removes an earlier version of a data file. Every node then replaces its log with a snapshot.
func (d *Doer) erase(ctx context.Context, a *history.Applied) error {
	ctx, cancel := context.WithTimeout(ctx, a.For+5*time.Second)
	defer cancel()
	list, err := d.Cluster.Client().DataFiles().ListDataFiles(ctx, &pb.ListDataFilesRequest{})
	if err == nil {
		err = errors.New("no data file has been replaced yet")
	}
	if i := slices.IndexFunc(list.GetFiles(), func(f *pb.DataFile) bool { return isReplaced(f, list.GetFiles()) }); i >= 0 {
		err = d.removeFile(ctx, list.GetFiles()[i].GetSha256())
	}
	a.Done = err == nil
	if err != nil { // other faults may prevent it
		a.Note = err.Error()
	}
	return nil
}

// isReplaced reports whether a later version of a file is served. The branch then no longer has the file, so its removal
// fails no commit.
func isReplaced(f *pb.DataFile, all []*pb.DataFile) bool {
	replaces := func(other *pb.DataFile) bool {
		return other.GetServed() && other.GetPath() == f.GetPath() && other.GetCommittedAtMs() > f.GetCommittedAtMs()
	}
	return f.GetRemovedAtMs() == 0 && f.GetCommittedAtMs() > 0 && slices.ContainsFunc(all, replaces)
}

func (d *Doer) removeFile(ctx context.Context, sha256 string) error {
	_, err := d.Cluster.Client().DataFiles().RemoveDataFile(ctx, &pb.RemoveDataFileRequest{Sha256: sha256, Reason: "personal data"})
	return err
}

// forceSnapshot keeps a node down while the others empty their logs, so that it needs a snapshot. That may then arrive
// after the leader has given up, or the leader's host may fall silent during the transfer.
func (d *Doer) forceSnapshot(ctx context.Context, a *history.Applied) error {
	i, err := d.choose(a)
	if err != nil {
		return err
	}
	defer d.release(i)
	n := d.Cluster.Nodes[i]
	n.Kill()
	bounded, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	// No node has this file, but each erases its log all the same.
	if err := d.removeFile(bounded, versioncodec.Digest(fmt.Append(nil, a.Seed))); err != nil {
		a.Note = err.Error()
	}
	harness.Pause(ctx, compactionTime)
	if a.Variant == "plain" {
		n.Start()
		return nil
	}

	others := d.indexesExcept(i)
	rules := cell.Packets{Port: harness.RaftPort, LargerThan: 1400}.Into(i, others...) // TCP delivers them afterwards
	err = d.wires.lose(ctx, a.Number, rules)
	n.Start()
	lasting(ctx, a)
	if leader, _ := d.Leader(); a.Variant == "silent leader" && leader >= 0 && leader != i {
		a.Hit = append(a.Hit, d.Cluster.Nodes[leader].ID)
		err = errors.Join(err, d.wires.lose(ctx, a.Number, cell.Packets{}.Between(leader, d.indexesExcept(leader)...)))
	}
	harness.Pause(ctx, pastRaftTimeout)
	return errors.Join(err, d.wires.lose(ctx, a.Number, nil))
}

func (d *Doer) indexesExcept(node int) (others []int) {
	for i := range d.Cluster.Nodes {
		if i != node {
			others = append(others, i)
		}
	}
	return others
}
