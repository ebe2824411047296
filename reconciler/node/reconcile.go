package node

import (
	"context"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

// retryInterval is the backoff after a failed activation.
const retryInterval = time.Second

// maxReconcileDelay caps the delay after a reconciliation. That delay equals the reconciliation's duration, because during a
// burst of changes most reconciliations find nothing to do.
const maxReconcileDelay = 10 * time.Millisecond

// shortReconcile is the duration below which another reconciliation costs less than a timer.
const shortReconcile = 200 * time.Microsecond

// caughtUpInterval is how often a starting node checks whether it has caught up.
const caughtUpInterval = 20 * time.Millisecond

// Run follows the replicated state until ctx ends. An error means that this
// node can no longer record what it does: it must stop.
func (n *Node) Run(ctx context.Context) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer n.stages.dropAll() // before the registry closes
	n.retrying.running.Store(&ctx)
	if !n.awaitCaughtUp(ctx) {
		return nil
	}
	next := n.config.Store.State().Meta().AuditSequence + 1 // before anything is served
	if err := n.findLostActivations(ctx); err != nil {
		return err
	}
	var workers sync.WaitGroup
	defer workers.Wait()
	workers.Go(func() { n.followCheckpoint(ctx) })
	workers.Go(func() { n.followLostActivations(ctx) })
	workers.Go(func() { n.followRestrictions(ctx) })
	workers.Go(func() { n.writeViews(ctx) })
	workers.Go(func() { n.logAuditEvents(ctx, next) })
	workers.Go(func() { n.watchDrift(ctx) })
	workers.Go(func() { n.followLayers(ctx) })
	workers.Go(func() { n.followCaptures(ctx) })
	workers.Go(func() { n.data.Run(ctx) })
	workers.Go(func() { n.pruneRegularly(ctx) })
	if err := n.reconcile(ctx); err != nil {
		cancel(err)
		return err
	}
	return nil
}

// awaitCaughtUp waits until the state is as new as the cluster's. Until then,
// raft replays old entries, and this node serves what it has.
func (n *Node) awaitCaughtUp(ctx context.Context) bool {
	for !n.config.CaughtUp() {
		if !clock.Sleep(ctx, caughtUpInterval) {
			return false
		}
	}
	return ctx.Err() == nil
}

// reconcile activates the versions that the newest state names. It may skip
// activations that were replaced before this node saw them (I1).
func (n *Node) reconcile(ctx context.Context) error {
	data := newPrefetcher(n)
	defer data.stop()
	polled := n.config.Store.State().Meta().PollGeneration
	for {
		changed := n.config.Store.Changed()
		begun := n.config.Now()
		if requested := n.config.Store.State().Meta().PollGeneration; requested != polled && n.config.ExpectCommit != nil {
			polled = requested
			n.config.ExpectCommit()
		}
		state := n.config.Store.State()
		if err := n.checkServedActivations(ctx, state); err != nil {
			return err
		}
		retry := time.Hour
		behind, err := n.catchUp(ctx, state, data.ready)
		if err != nil {
			return err
		}
		if behind {
			retry = retryInterval
		}
		if took := n.config.Now().Sub(begun); took >= shortReconcile {
			clock.Sleep(ctx, min(took, maxReconcileDelay))
		}
		timer := time.NewTimer(retry)
		select {
		case <-ctx.Done():
			timer.Stop()
			return nil
		case err := <-n.failed:
			timer.Stop()
			return err
		case <-changed:
		case <-data.succeeded:
		case <-timer.C:
		}
		timer.Stop()
	}
}
