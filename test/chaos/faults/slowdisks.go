//go:build linux

package faults

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"time"

	"github.com/honua-io/honua-gitops/test/chaos/history"
	"github.com/honua-io/honua-gitops/test/lib/faults"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// slowDisks slows the disk of one node, then those of all nodes, and then kills the leader. After each step a commit has
// to be deployed (I14).
func (d *Doer) slowDisks(ctx context.Context, a *history.Applied) (err error) {
	latencies := []time.Duration{120 * time.Millisecond, 250 * time.Millisecond}
	latency := latencies[a.Seed%uint64(len(latencies))]
	a.Note = fmt.Sprint(latency, " per fsync")
	defer d.release(d.chooseAll(a)...)
	var injections []*faults.Injection
	defer func() {
		for _, injection := range injections {
			err = errors.Join(err, injection.Stop())
		}
	}()
	first := d.Cluster.Nodes[a.Node]
	for _, group := range [][]*harness.Node{{first}, d.Cluster.Others(first)} {
		for _, n := range group {
			injection, err := faults.Inject(n.PID(), faults.HangSync("", latency), filepath.Dir(n.LogFile()))
			if err != nil {
				return err
			}
			injections = append(injections, injection)
		}
		if err := d.deployTo(ctx, d.Cluster.Nodes); err != nil {
			return fmt.Errorf("I14: with %s on %d nodes: %w", a.Note, len(injections), err)
		}
	}
	leader := d.Cluster.Leader()
	leader.Kill()
	defer leader.Start()
	if err := d.deployTo(ctx, d.Cluster.Others(leader)); err != nil {
		return fmt.Errorf("I14: with %s, after the leader was killed: %w", a.Note, err)
	}
	return nil
}

// deployTo commits a change, and waits until the nodes serve it.
func (d *Doer) deployTo(ctx context.Context, nodes []*harness.Node) error {
	layers := "/environments/" + d.PatientEnvironment + "/ogc/collections"
	earlier, err := awaitStatus(ctx, nodes[0], layers, http.StatusOK)
	if err != nil {
		return err
	}
	d.Cluster.Repo.SetTitle(d.PatientEnvironment, "After "+earlier.Digest())
	return harness.Await(ctx, progressWithin, func() error {
		for _, n := range nodes {
			r, err := n.Get(ctx, layers)
			if err != nil {
				return err
			}
			if r.Code != http.StatusOK || r.Digest() == earlier.Digest() {
				return fmt.Errorf("%s does not serve the new commit", n.ID)
			}
		}
		return nil
	})
}
