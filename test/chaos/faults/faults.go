//go:build linux

// Package faults carries out a schedule of faults on a cluster, one to three at a time, and undoes all of them.
package faults

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/test/chaos/history"
	"github.com/honua-io/honua-gitops/test/chaos/schedule"
	"github.com/honua-io/honua-gitops/test/lib/cell"
	"github.com/honua-io/honua-gitops/test/lib/gitserver"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// ErrNobody says that there was no node to hit: each was down or held by another fault.
var ErrNobody = errors.New("every node is down or being done something to")

// Repository is the repository that the cluster follows. Its methods return the new commit.
type Repository interface {
	// Rewrite replaces the newest commits of the branch by another one.
	Rewrite(random *rand.Rand) string
	// CommitData commits a data file that the nodes fetch, import and compare in child processes.
	CommitData() string
}

// Config is what faults are done to.
type Config struct {
	Cluster    *harness.Cluster
	Network    *cell.Network
	Git        *gitserver.Server
	Repository Repository
	// Leader returns the index of the node that leads, or -1, and its term.
	Leader func() (index int, term uint64)
	// Disks are the nodes' file systems; empty if nothing is done to them.
	Disks Disks
	// Clocks are the nodes' clocks. They can be set only if the schedule has such faults.
	Clocks *harness.Clocks
	// WebhookSecret signs deliveries.
	WebhookSecret string
	Applied       *history.Writer
	Begun         time.Time
	// AdjustReplica changes the settings of a read replica, and PollReplica records what it serves until stop is called.
	AdjustReplica func(settings harness.Section)
	PollReplica   func(ctx context.Context, n *harness.Node) (stop func())
	// Environment is the one that Repository.CommitData changes.
	Environment string
	// PatientEnvironment needs no approvals, and has timeouts that suffice for slow disks.
	PatientEnvironment string
	// ApproveUntil approves every deployment that waits, until check returns nil.
	ApproveUntil func(ctx context.Context, within time.Duration, check func(context.Context) error) error
}

// Doer carries out faults.
type Doer struct {
	Config
	wires *wires
	// wiping is held while a voter has an emptied disk, and no vote yet.
	wiping sync.Mutex

	mu sync.Mutex
	// held are the nodes to whose process a fault is being done.
	held map[int]bool
	// beheaded is the newest term whose leader was killed by a fault of the kind Leader.
	beheaded uint64
	// childKills has the times at which child processes were killed.
	childKills map[worker][]time.Time
	// replicaHosts says which of the hosts for read replicas are in use.
	replicaHosts [ReplicaHosts]bool
	git          bool
	errs         []error
}

// New makes a Doer.
func New(c Config) *Doer {
	return &Doer{Config: c, held: map[int]bool{}, childKills: map[worker][]time.Time{}, wires: newWires(c.Network)}
}

// Run does the faults of a schedule, each at its time, and returns when the last one is undone. When the context
// ends, what is under way is undone at once.
func (d *Doer) Run(ctx context.Context, faults []schedule.Fault) error {
	var all sync.WaitGroup
	for _, fault := range faults {
		all.Go(func() {
			if !harness.Pause(ctx, time.Until(d.Begun.Add(fault.At))) {
				return
			}
			applied := history.Applied{Fault: fault, From: time.Since(d.Begun)}
			var err error
			if end := harness.Protect(func() { err = d.do(ctx, &applied) }); end != nil {
				err = end
			}
			applied.To = time.Since(d.Begun)
			switch {
			case errors.Is(err, ErrNobody):
				applied.Note = err.Error()
			case err != nil:
				applied.Note = err.Error()
				d.failed(fmt.Errorf("fault %d, %s %s: %w", fault.Number, fault.Kind, fault.Variant, err))
			}
			d.Applied.Write(applied)
		})
	}
	all.Wait()
	return errors.Join(d.errs...)
}

func (d *Doer) failed(err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.errs = append(d.errs, err)
}

func (d *Doer) do(ctx context.Context, a *history.Applied) error {
	switch a.Kind {
	case schedule.Kill:
		return d.kill(ctx, a)
	case schedule.Leader:
		return d.behead(ctx, a)
	case schedule.Pause:
		return d.pause(ctx, a)
	case schedule.Restart:
		return d.restart(ctx, a)
	case schedule.Partition, schedule.Firewall, schedule.Loss, schedule.Delay:
		return d.disturb(ctx, a)
	case schedule.Window:
		return d.endInWindow(ctx, a, a.Variant)
	case schedule.Transfer:
		return d.endInWindow(ctx, a, transferWindow(a.Seed))
	case schedule.Power:
		return d.cut(ctx, a)
	case schedule.Disk:
		return d.wear(ctx, a)
	case schedule.Clock:
		return d.misset(ctx, a)
	case schedule.Git:
		return d.mislead(ctx, a)
	case schedule.Replica:
		return d.churn(ctx, a)
	case schedule.Wipe:
		return d.wipe(ctx, a)
	case schedule.Voter:
		return d.addVoter(ctx, a)
	case schedule.Erase:
		return d.erase(ctx, a)
	case schedule.Snapshot:
		return d.forceSnapshot(ctx, a)
	case schedule.Child:
		return d.killChild(ctx, a)
	case schedule.Throttle:
		return d.throttle(ctx, a)
	case schedule.Readers:
		return d.readers(ctx, a)
	case schedule.Steady:
		return d.steady(ctx, a)
	case schedule.Lag:
		return d.lag(ctx, a)
	case schedule.Remove:
		return d.remove(ctx, a)
	case schedule.SlowDisks:
		return d.slowDisks(ctx, a)
	case schedule.Degrade:
		return d.degrade(ctx, a)
	case schedule.BlockedLog, schedule.ClosedLog, schedule.HungDisk, schedule.NoGit:
		return d.disableLeader(ctx, a)
	case schedule.Outage:
		return d.outage(ctx, a)
	case schedule.Webhook:
		return d.storm(ctx, a)
	default:
		return fmt.Errorf("%s cannot be done here", a.Kind)
	}
}

// lasting waits until a fault is over.
func lasting(ctx context.Context, a *history.Applied) { harness.Pause(ctx, a.For) }

// choose returns a node that runs and that no fault holds, and holds it. It prefers the node that the fault names.
func (d *Doer) choose(a *history.Applied) (int, error) {
	first := a.Node
	if a.Leader {
		if leader, _ := d.Leader(); leader >= 0 {
			first = leader
		}
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	for offset := range d.Cluster.Nodes {
		i := (first + offset) % len(d.Cluster.Nodes)
		if !d.held[i] && d.Cluster.Nodes[i].Running() {
			d.hold(i, a)
			return i, nil
		}
	}
	return 0, ErrNobody
}

func (d *Doer) hold(i int, a *history.Applied) {
	d.held[i] = true
	if leader, term := d.Leader(); leader == i {
		a.Term = term
	}
	a.Hit = append(a.Hit, d.Cluster.Nodes[i].ID)
	a.Done = true
}

// chooseAll holds and returns every node that runs and that no fault holds.
func (d *Doer) chooseAll(a *history.Applied) (all []int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for i, n := range d.Cluster.Nodes {
		if !d.held[i] && n.Running() {
			d.hold(i, a)
			all = append(all, i)
		}
	}
	return all
}

func (d *Doer) release(nodes ...int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, i := range nodes {
		delete(d.held, i)
	}
}

// Supervise starts nodes again that ended by themselves, as a service manager does, until the context ends. It notes
// each such end.
func (d *Doer) Supervise(ctx context.Context) error {
	var errs []error
	for harness.Pause(ctx, 100*time.Millisecond) {
		for i, n := range d.Cluster.Nodes {
			if n.Running() || !d.take(i) {
				continue
			}
			now := time.Since(d.Begun)
			d.Applied.Write(history.Applied{
				Number: -1, Kind: Exit, Node: i, Hit: []string{n.ID}, Done: true, From: now, To: now,
			})
			errs = append(errs, harness.Protect(n.Start))
			d.release(i)
		}
	}
	return errors.Join(errs...)
}

// Exit is the kind under which a node is noted that ended by itself and was started again.
const Exit schedule.Kind = "exit"

// take holds a node if it is down and no fault holds it.
func (d *Doer) take(i int) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.held[i] || d.Cluster.Nodes[i].Running() {
		return false
	}
	d.held[i] = true
	return true
}

func ids(c *harness.Cluster, nodes []int) []string {
	var names []string
	for _, i := range nodes {
		names = append(names, c.Nodes[i].ID)
	}
	slices.Sort(names)
	return names
}
