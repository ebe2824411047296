package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/handover"
	"github.com/honua-io/honua-gitops/cluster/internal/raftgroup"
	"github.com/honua-io/honua-gitops/cluster/internal/task"
	"github.com/honua-io/honua-gitops/internal/health/leaderchange"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

const (
	drainTimeout     = 500 * time.Millisecond
	transferTries    = 3
	transferTimeout  = 600 * time.Millisecond
	loopExitTimeout  = 2 * time.Second
	shutdownTimeout  = 1500 * time.Millisecond
	finalCallTimeout = time.Second
)

// stop shuts the node down gracefully. Each step has a timeout, so that a stuck one cannot prevent the exit.
func (n *Node) stop(cancel context.CancelFunc, background *task.Loops, leaves bool) error {
	n.stopping.Store(true)
	n.leaderChanged.Notify()
	n.handOverBeforeStop()
	cancel()
	var problems []error
	// A task may be blocked in a call that cannot be cancelled, such as an fsync or a gossip exchange. That is not a failure, as
	// long as the call returns while the rest of the node shuts down.
	if !runWithTimeout(loopExitTimeout, background.Wait) {
		n.log.Warn("tasks of this node are slow to end", "tasks", background.Unfinished())
	}
	if leaves {
		n.leave()
	}
	n.gossip.Stop()
	problems = append(problems, n.peers.Close())
	// Wait for calls while Raft still runs, because it never completes pending futures after its shutdown.
	ended := runWithTimeout(shutdownTimeout, n.tasks.Close)
	if !n.shutdownRaft() {
		// Its goroutines may still write: the stores stay open.
		return errors.Join(append(problems, fmt.Errorf("%w: raft does not end: the disk may hang", ErrStalled))...)
	}
	if !ended && !runWithTimeout(finalCallTimeout, n.tasks.Close) {
		problems = append(problems, errors.New("a call does not end"))
	}
	if !runWithTimeout(loopExitTimeout, background.Wait) {
		problems = append(problems, fmt.Errorf("a task of this node does not end: %s", strings.Join(background.Unfinished(), ", ")))
	}
	if n.disk.Failure() == nil { // nothing is written to a disk that failed
		problems = append(problems, n.progress.Save())
		if n.group.Enabled() { // else the files may be a copy that nobody has confirmed
			n.claimOrigin()
		}
	}
	return errors.Join(append(problems, n.disk.Close())...)
}

// handOverBeforeStop waits for the commands in flight, and transfers the leadership.
func (n *Node) handOverBeforeStop() {
	r := n.group.Raft()
	if r == nil || n.applier.Err() != nil {
		return
	}
	term, leads := raftgroup.LeadingTerm(r)
	if n.disk.Failure() != nil {
		if leads {
			n.termEnds.Explain(term, leaderchange.Disk)
		}
		return
	}
	if leads { // the term ends even if no handover succeeds
		defer n.termEnds.Explain(term, leaderchange.Shutdown)
	}
	ctx, cancel := context.WithTimeout(context.Background(), drainTimeout) //nolint:forbidigo // stopping begins when the context has ended
	n.proposals.drain(ctx)
	cancel()
	for try := 0; try < transferTries && r.State() == raft.Leader && !n.group.Deposed() && n.group.HasOtherVoters(); try++ {
		ctx, cancel := context.WithTimeout(context.Background(), transferTimeout) //nolint:forbidigo // stopping begins when the context has ended
		var err error
		if try > 0 {
			err = n.awaitCurrentVoter(ctx, r)
		}
		if err == nil {
			err = n.handovers.HandOver(ctx, handover.Request{Trigger: handover.Planned, Cause: leaderchange.Shutdown})
		}
		if err != nil {
			n.log.Warn("leadership not transferred", "try", try+1, "error", err)
		}
		cancel()
	}
}

// awaitCurrentVoter waits until another voter has the whole log. A transfer that timed out leaves its request in the queue
// of a lagging follower, and a second one can block behind it for ever (raft.go, leadershipTransfer).
func (n *Node) awaitCurrentVoter(ctx context.Context, r *raft.Raft) error {
	isCurrent := func(id string) bool { return n.group.Contacts().Get(raft.ServerID(id)).LastLog >= r.LastIndex() }
	for clock.Sleep(ctx, drainPoll) { // sleep first, because Raft completes a transfer just before it accepts the next
		if r.State() != raft.Leader || slices.ContainsFunc(n.group.Voters(), isCurrent) {
			return nil
		}
	}
	return errors.New("no other voter has caught up")
}

// shutdownRaft ends the transport first: raft waits for its goroutines, and
// they for the network.
func (n *Node) shutdownRaft() bool {
	r := n.group.Raft()
	if r == nil {
		return true
	}
	return runWithTimeout(shutdownTimeout, func() {
		future := r.Shutdown()
		if err := n.group.Transport().Close(); err != nil {
			n.log.Debug("failed to close the Raft transport", "error", err)
		}
		if err := future.Error(); err != nil {
			n.log.Warn("failed to shut down Raft", "error", err)
		}
		n.disk.Flush()
	})
}

// runWithTimeout runs something that cannot be interrupted and reports whether it
// ended in time.
func runWithTimeout(limit time.Duration, do func()) bool {
	done := make(chan struct{})
	go func() {
		defer close(done)
		do()
	}()
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case <-done:
		return true
	case <-timer.C:
		return false
	}
}
