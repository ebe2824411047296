//go:build linux

package faults

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/durable"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/chaos/history"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// promotionWithin is how long a new voter may take to get its vote. Other faults may prevent that.
const promotionWithin = 30 * time.Second

// wipe empties a voter's disk, as the manual's repair does. The fault lasts until the node votes again, and no other disk
// is emptied meanwhile, because two empty disks can lose a committed entry.
func (d *Doer) wipe(ctx context.Context, a *history.Applied) error {
	if !d.wiping.TryLock() {
		return ErrNobody
	}
	defer d.wiping.Unlock()
	i, err := d.choose(a)
	if err != nil {
		return err
	}
	n := d.Cluster.Nodes[i]
	n.Kill()
	lasting(ctx, a)
	err = harness.Await(context.WithoutCancel(ctx), restoreWithin, func() error { return emptyDisk(n, a.Number) })
	n.Start()
	d.release(i)
	if err != nil {
		return err
	}
	// The schedule's end heals all other faults, so this wait goes on after it.
	ctx = context.WithoutCancel(ctx)
	return harness.Await(ctx, 2*progressWithin, func() error { return checkVoter(ctx, n) })
}

// emptyDisk deletes the content of a node's data directory, which may be a mount point. It keeps the journal for the checks.
func emptyDisk(n *harness.Node, number int) error {
	directory := filepath.Join(n.Dir, dataDirectory)
	journal, err := os.ReadFile(filepath.Join(directory, history.JournalFile))
	if err == nil {
		err = os.WriteFile(filepath.Join(n.Dir, fmt.Sprintf(history.EmptiedJournal, number)), journal, 0o600)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	entries, err := os.ReadDir(directory)
	for _, entry := range entries {
		err = errors.Join(err, os.RemoveAll(filepath.Join(directory, entry.Name())))
	}
	return errors.Join(err, durable.SyncDirectory(directory)) // or a power cut would bring the files back
}

// checkVoter returns nil if a node has its vote with its present data directory. A node that is still catching up can have
// the vote of its earlier one in its log.
func checkVoter(ctx context.Context, n *harness.Node) error {
	if caughtUp, err := n.Metric(ctx, "honua_raft_caught_up"); err != nil || caughtUp == 0 {
		return errors.Join(err, fmt.Errorf("%s has not caught up", n.ID))
	}
	status, err := n.Status(ctx)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(status.GetServers(), func(s *pb.Server) bool { return s.GetId() == n.ID && s.GetVoter() }) {
		return fmt.Errorf("%s has no vote", n.ID)
	}
	return nil
}

// addVoter adds a voter on a spare host, and removes it again. The fault counts as done if the node got its vote.
func (d *Doer) addVoter(ctx context.Context, a *history.Applied) error {
	slot, ok := d.takeReplicaHost()
	if !ok {
		return ErrNobody
	}
	defer d.releaseReplicaHost(slot)
	n := d.Cluster.NewReplica(slot, d.AdjustReplica, func(settings harness.Section) {
		cluster := settings["Cluster"].(harness.Section)
		cluster["Voter"] = true
		cluster["Ephemeral"] = false
	})
	a.Hit = []string{n.ID}
	stopPolling := d.PollReplica(ctx, n)
	defer stopPolling()

	n.Start()
	a.Done = harness.Await(ctx, promotionWithin, func() error { return checkVoter(ctx, n) }) == nil
	lasting(ctx, a)
	if !n.Running() {
		return fmt.Errorf("%s exited by itself", n.ID)
	}
	ctx = context.WithoutCancel(ctx) // the round must end with its own voters
	remove := func() error {
		return harness.Await(ctx, 2*progressWithin, func() error { return d.removeMember(ctx, n.ID) })
	}
	err := remove()
	n.Kill()
	return errors.Join(err, remove()) // it may have joined only after the first removal
}
