//go:build linux

package faults

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/honua-io/honua-gitops/test/chaos/history"
	"github.com/honua-io/honua-gitops/test/lib/faults"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

const (
	// degradedFsync is the latency of a degraded disk. A gradual onset reaches it in three steps of degradeStep each.
	degradedFsync = 200 * time.Millisecond
	degradeStep   = 2 * time.Second
	// settledFor is how long one term has to last. A leader that is going to yield does so within that time.
	settledFor = 8 * time.Second
	// maxElections allows one handover, and two elections that slow disks leave without a winner.
	maxElections = 3
)

// degradation says whose disks degrade. The leader is 0, and the followers count from 1.
type degradation struct {
	name        string
	first, last int
}

// degrade slows the disks of the leader, a follower, both, and all nodes in turn, each time gradually or suddenly, and
// once with a rolling restart. Commits have to be deployed, and the leadership has to settle on a good disk (I14).
func (d *Doer) degrade(ctx context.Context, a *history.Applied) error {
	defer d.release(d.chooseAll(a)...)
	random := rand.New(rand.NewPCG(a.Seed, 0))
	groups := []degradation{{"the leader", 0, 0}, {"a follower", 1, 1}, {"two nodes", 0, 1}, {"all nodes", 0, len(d.Cluster.Nodes) - 1}}
	restarted := random.IntN(len(groups))
	for i, group := range groups {
		gradual := random.IntN(2) == 0
		note := fmt.Sprintf("%s (gradual: %t, rolling restart: %t)", group.name, gradual, i == restarted)
		a.Note += note + "; "
		leader := d.Cluster.Leader()
		nodes := append([]*harness.Node{leader}, d.Cluster.Others(leader)...)
		disks := slowedDisks{}
		err := d.endure(ctx, disks, nodes[group.first:group.last+1], gradual, i == restarted)
		if err := errors.Join(err, disks.heal()); err != nil {
			return fmt.Errorf("I14: with slow disks on %s: %w", note, err)
		}
	}
	return nil
}

func (d *Doer) endure(ctx context.Context, disks slowedDisks, slow []*harness.Node, gradual, restart bool) error {
	_, term := d.Leader()
	steps := []time.Duration{degradedFsync}
	if gradual {
		steps = []time.Duration{degradedFsync / 8, degradedFsync / 3, degradedFsync}
	}
	for i, fsync := range steps {
		if i > 0 {
			harness.Pause(ctx, degradeStep)
		}
		for _, n := range slow {
			if err := disks.set(n, fsync); err != nil {
				return err
			}
		}
	}
	if err := d.deployAndSettle(ctx, slow); err != nil {
		return err
	}
	if _, now := d.Leader(); now > term+maxElections {
		return fmt.Errorf("the leadership went back and forth, from term %d to %d", term, now)
	}
	if !restart {
		return nil
	}
	for _, n := range d.Cluster.Nodes {
		if err := disks.restart(n); err != nil {
			return err
		}
	}
	return d.deployAndSettle(ctx, slow)
}

// deployAndSettle deploys a commit, and waits for a term that lasts. Its leader has a good disk, if any node has.
func (d *Doer) deployAndSettle(ctx context.Context, slow []*harness.Node) error {
	if err := d.deployTo(ctx, d.Cluster.Nodes); err != nil {
		return err
	}
	if len(slow) == len(d.Cluster.Nodes) {
		slow = nil
	}
	return d.awaitLastingTerm(ctx, slow)
}

// awaitLastingTerm waits until one Raft term has lasted for the duration `settledFor`. The leader of that term must not
// be one of the nodes in `unfit`.
func (d *Doer) awaitLastingTerm(ctx context.Context, unfit []*harness.Node) error {
	var observed uint64
	var since time.Time
	return harness.Await(ctx, progressWithin, func() error {
		leader, term := d.Leader()
		if leader < 0 || term != observed {
			observed = term
			since = time.Now()
			return errors.New("the leadership does not settle")
		}
		if n := d.Cluster.Nodes[leader]; slices.Contains(unfit, n) {
			return fmt.Errorf("%s leads despite its fault", n.ID)
		}
		if time.Since(since) < settledFor {
			return errors.New("the leadership does not settle")
		}
		return nil
	})
}

// slowedDisks has the delays of fsyncs that are in effect.
type slowedDisks map[*harness.Node]*faults.Injection

func (s slowedDisks) set(n *harness.Node, fsync time.Duration) error {
	if err := s.stop(n); err != nil {
		return err
	}
	injection, err := faults.Inject(n.PID(), faults.HangSync("", fsync), filepath.Dir(n.LogFile()))
	if err == nil {
		s[n] = injection
	}
	return err
}

func (s slowedDisks) stop(n *harness.Node) error {
	injection, slowed := s[n]
	if !slowed {
		return nil
	}
	delete(s, n)
	return injection.Stop()
}

func (s slowedDisks) heal() (err error) {
	for n := range s {
		err = errors.Join(err, s.stop(n))
	}
	return err
}

// restart restarts a node. A degraded disk stays so.
func (s slowedDisks) restart(n *harness.Node) error {
	_, slowed := s[n]
	if err := n.End(syscall.SIGTERM); err != nil {
		return fmt.Errorf("%s did not end in order: %w", n.ID, err)
	}
	n.Start()
	if slowed {
		if err := s.set(n, degradedFsync); err != nil {
			return err
		}
	}
	n.AwaitReady()
	return nil
}
