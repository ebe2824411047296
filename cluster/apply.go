package cluster

import (
	"context"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/applier"
	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/cluster/internal/raftgroup"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/platform/failpoint"
)

func (n *Node) usable() error {
	if err := n.Aside(); err != nil {
		return err
	}
	if n.stopping.Load() {
		return ErrStopping
	}
	if n.removed.Load() {
		return ErrRemoved
	}
	if n.yielded.Load() {
		return fmt.Errorf("%w: %s", ErrYielded, n.waitReason.get())
	}
	return n.applier.Err()
}

// proposeHere replicates a command as the leader. If term is not 0, it must be
// the present term.
func (n *Node) proposeHere(ctx context.Context, data []byte, term uint64) (fsm.Result, error) {
	if err := n.usable(); err != nil {
		return fsm.Result{}, err
	}
	lead := n.leading.Load()
	if lead == nil && term == 0 {
		lead = n.awaitTerm(ctx)
	}
	if lead == nil || (term != 0 && lead.Number != term) {
		return fsm.Result{}, ErrNotLeader
	}
	if err := checkSize(MaxSettingsBytes, data); err != nil { // the node that took the command knows which it is
		return fsm.Result{}, err
	}
	if term == 0 {
		n.time.await(ctx)
	}
	data = fsm.Restamp(data, n.time.now())
	if err := applier.DryRun(n.store.State(), lead.Number, data); err != nil {
		return fsm.Result{}, fmt.Errorf("%w: %w", ErrUnapplicable, err)
	}
	if err := n.proposals.enter(ctx); err != nil {
		return fsm.Result{}, err
	}
	return n.apply(ctx, lead.Raft, data)
}

// awaitTerm returns the term in which this node leads, or nil. After an
// election it waits for the end of the barrier, because that is faster than to
// send callers to another node.
func (n *Node) awaitTerm(ctx context.Context) *raftgroup.Term {
	for {
		changed := n.leaders.Changed()
		if lead := n.leading.Load(); lead != nil {
			return lead
		}
		if r := n.group.Raft(); r == nil || r.State() != raft.Leader {
			return nil
		}
		select {
		case <-ctx.Done():
			return nil
		case <-changed:
		}
	}
}

// apply passes an entry to raft. Raft's own timeout only limits the time in its
// queue, so apply has a limit for the whole wait. The entry may still commit
// after that.
func (n *Node) apply(ctx context.Context, r *raft.Raft, data []byte) (fsm.Result, error) {
	type outcome struct {
		result fsm.Result
		err    error
	}
	done := make(chan outcome, 1)
	start := time.Now()
	started := n.tasks.Go(func() {
		defer n.informOfAwaited()
		defer n.proposals.leave(start)
		failpoint.Reach(failpoint.BeforePropose)
		future := r.ApplyLog(storage.Seal(data), n.group.ElectionTime())
		if err := future.Error(); err != nil {
			n.proposals.alarm()
			done <- outcome{err: raftgroup.ClassifyError(err)}
			return
		}
		a, _ := future.Response().(applier.Outcome)
		if a.Err != nil {
			// The entry is in the log: other nodes may execute it.
			done <- outcome{err: failure.UnknownOutcome(a.Err)}
			return
		}
		failpoint.Reach(failpoint.AfterPropose)
		done <- outcome{result: a.Result}
	})
	if !started {
		n.proposals.leave(start)
		return fsm.Result{}, ErrStopping
	}
	select {
	case o := <-done:
		return o.result, o.err
	case <-ctx.Done():
		n.proposals.alarm()
		return fsm.Result{}, failure.UnknownOutcome(context.Cause(ctx))
	}
}
