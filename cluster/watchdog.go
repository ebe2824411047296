package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

const (
	// idleProbe is the time without a write after which the leader commits a barrier, which every node has to store. It
	// is longer than the default poll interval, because recording a poll tests the disks just as well.
	idleProbe = time.Minute
	// stallElections is the number of election timeouts after which a leader gives up.
	stallElections = 5
	// ticksPerElection is how finely the watchdog counts.
	ticksPerElection = 5
)

// watchdog ends the process of a leader whose own entries do not commit. A
// leader whose disk hangs still sends heartbeats, so that no other node is
// elected (https://github.com/hashicorp/raft/issues/503). After an interrupted
// transfer, a leader may refuse writes for ever
// (https://github.com/hashicorp/raft/issues/696). A transfer of leadership
// would hang as well.
func (n *Node) watchdog(ctx context.Context) error {
	r := n.raft.Load()
	for n.awaitSuspicion(ctx, r) {
		if r.State() != raft.Leader || n.probe(ctx, r) {
			continue
		}
		err := fmt.Errorf("%w: nothing was committed for %s in term %d, although the process ran and no peer was catching up: the disk may hang",
			ErrStalled, n.stallLimit().Round(time.Millisecond), r.CurrentTerm())
		n.log.Error("the watchdog ends this process", "error", err)
		n.cfg.Exit(err)
		return err
	}
	return nil
}

// awaitSuspicion waits until commands fail or stand still, or the leader has written nothing for idleProbe. It returns
// false when the context ends.
func (n *Node) awaitSuspicion(ctx context.Context, r *raft.Raft) bool {
	for {
		changed := n.leaders.changed()
		finished := n.proposals.finished()
		waiting := len(n.proposals.slots) > 0
		var check <-chan time.Time
		if r.State() == raft.Leader {
			check = time.After(n.electionTimeout())
		}
		select {
		case <-ctx.Done():
			return false
		case <-n.proposals.kick:
			return true
		case <-changed:
		case <-check:
			latency := n.disk.Latency()
			stuck := waiting && n.proposals.finished() == finished
			if stuck || latency.Pending > n.electionTimeout() || time.Since(latency.LastAt) >= idleProbe {
				return true
			}
		}
	}
}

func (n *Node) stallLimit() time.Duration { return stallElections * n.electionTimeout() }

// probe reports whether a barrier committed in time. It counts time in ticks,
// so that a gap counts as one tick if the process was stopped or the machine
// suspended. Time does not count while a peer catches up, or while exiting would not help.
func (n *Node) probe(ctx context.Context, r *raft.Raft) bool {
	tick := n.cfg.baseTimeout() / ticksPerElection
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	done := make(chan struct{})
	if !n.tasks.start(func() {
		defer close(done)
		n.commitBarrier(ctx, r)
	}) {
		return true
	}
	ticker := time.NewTicker(tick)
	defer ticker.Stop()
	progress := n.contacts.progress()
	// The limit only rises, so that a disk that recovers is not charged for the time that it was granted.
	for spent, limit := time.Duration(0), n.stallLimit(); spent < limit; limit = max(limit, n.stallLimit()) {
		select {
		case <-ctx.Done():
			return true
		case <-done:
			return true
		case <-ticker.C:
		}
		if now := n.contacts.progress(); now != progress {
			progress = now
		} else if n.exitHelps() {
			spent += tick
		}
	}
	return r.State() != raft.Leader
}

// exitHelps reports whether a stalled leader gains anything by taking its layers offline (I14). A single voter has no
// successor. With two, a restart ends a stuck transfer, but every majority still needs this node's disk.
func (n *Node) exitHelps() bool {
	return n.hasSuccessor() && (len(n.voters()) > 2 || n.disk.Latency().Pending == 0)
}

// commitBarrier returns once a barrier committed, or this node leads no more.
func (n *Node) commitBarrier(ctx context.Context, r *raft.Raft) {
	for r.State() == raft.Leader {
		err := r.Barrier(n.electionTimeout()).Error()
		if err == nil || errors.Is(err, raft.ErrRaftShutdown) {
			return
		}
		if !clock.Sleep(ctx, retryPause) {
			return
		}
	}
}
