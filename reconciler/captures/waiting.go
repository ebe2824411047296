package captures

import (
	"context"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// advanceWaiting compares the waiting capture of a table again if that is outdated, and publishes it when it may.
func (t *tenure) advanceWaiting(ctx context.Context, state *fsm.State, targets tableTargets, table *tracked) {
	waiting := state.Capture(targets.read().record(state).Waiting)
	if waiting == nil || table.deciding {
		return
	}
	on := targets.active
	if waiting.DeploymentID != "" {
		on = targets.upcoming
	}
	now := t.config.Now()
	switch {
	case on == nil || on.owner != waiting.DeploymentID: // its deployment cannot start now
	case now.Before(table.decideAfter):
		t.wakeAt(table.decideAfter)
	case !state.CaptureCurrent(waiting, on.definitionFor(waiting)) || t.muteHasEnded(waiting):
		t.decide(ctx, table, func() error { return t.recompare(ctx, state, on, waiting) })
	case waiting.State == fsm.CapturePending && on.owner == "" && !targets.holds(waiting):
		t.publishIfReady(ctx, state, on, waiting, table)
	}
}

// muteHasEnded reports whether it is time to notify people of a capture that repeats a rejected one. If that time is still
// to come, it asks for a step then.
func (t *tenure) muteHasEnded(waiting *fsm.Capture) bool {
	if waiting.MutedUntil == 0 || waiting.State != fsm.CaptureAwaitingApproval {
		return false
	}
	if t.config.ClusterTime().UnixMilli() < waiting.MutedUntil {
		t.wakeAtClusterTime(waiting.MutedUntil)
		return false
	}
	return true
}

// wakeAtClusterTime asks for a step at a replicated time, in Unix milliseconds.
func (t *tenure) wakeAtClusterTime(at int64) {
	left := time.UnixMilli(at).Sub(t.config.ClusterTime())
	t.wakeAt(t.config.Now().Add(left))
}

// holds reports whether a capture has to wait for the environment's operation, because that changes the table's layers.
func (t tableTargets) holds(waiting *fsm.Capture) bool {
	switch {
	case t.staged == nil:
		return false
	case waiting.RollbackTo != "": // it waits only if the operation would lose its capture
		return t.upcoming == nil && !t.staged.ServedBy(waiting)
	}
	return !t.staged.ServedBy(waiting) || t.staged.Definition() != t.active.definition
}

func (t *tenure) publishIfReady(ctx context.Context, state *fsm.State, on *target, waiting *fsm.Capture, table *tracked) {
	m := &pb.PublishCapture{Fence: on.fence(state), Voters: t.config.Voters(), Definition: on.definitionFor(waiting)}
	refusal := state.MayPublishCapture(m, t.config.ClusterTime().UnixMilli())
	switch {
	case refusal == nil:
		// A commit may have hidden the very rows for which the capture waited. Those of a rollback were published before.
		if waiting.Scheduled() {
			m.Scope = on.PublishedScope(waiting, func() []capture.Baseline { return on.baselines(state, on.lastPublished(state)) })
		}
		t.decide(ctx, table, func() error {
			err := t.propose(ctx, &pb.Payload{Command: &pb.Payload_PublishCapture{PublishCapture: m}})
			if err == nil {
				t.config.Logger.InfoContext(ctx, "capture published", "environment", on.environment, "table", on.Name,
					"capture", waiting.ID, "changes", waiting.Comparison.Summary)
			}
			return err
		})
	case refusal.Reason == fsm.CodeImporting:
		t.wakeAtClusterTime(state.ImportDeadline(waiting))
	}
}

func (t *tenure) recompare(ctx context.Context, state *fsm.State, on *target, waiting *fsm.Capture) error {
	comparison, err := t.compare(ctx, state, on, rowsOf(waiting))
	if err != nil {
		return err
	}
	m := &pb.RecompareCapture{Fence: on.fence(state), Comparison: comparison}
	return t.propose(ctx, &pb.Payload{Command: &pb.Payload_RecompareCapture{RecompareCapture: m}})
}

// decide runs one decision about a table's waiting capture in the background. The next step repeats one that fails.
func (t *tenure) decide(ctx context.Context, table *tracked, work func() error) {
	table.deciding = true
	t.start(ctx, func() func() {
		err := work()
		return func() {
			table.deciding = false
			if err != nil {
				t.config.Logger.DebugContext(ctx, "a decision about a capture is repeated", "error", err)
				table.decideAfter = t.config.Now().Add(retryPause)
			}
		}
	})
}
