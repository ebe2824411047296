package node

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
)

// logAuditEvents logs messages about approvals, rollbacks and the ends of
// deployments. It takes them from the audit records, beginning with the number
// next, so that every node logs the same ones in the same order.
func (n *Node) logAuditEvents(ctx context.Context, next uint64) {
	for {
		changed := n.config.Store.Changed()
		state := n.config.Store.State()
		for r := range state.Audit(next) {
			n.logAuditRecord(ctx, state, r)
			next = r.Sequence + 1
		}
		select {
		case <-ctx.Done():
			return
		case <-changed:
		}
	}
}

// reconciled returns how long a deployment took, in milliseconds, from its beginning until every available node had
// verified it. It is false if the deployment did not complete at this time, but a rollback activated it again.
func reconciled(d *fsm.Deployment, at int64) (took int64, ok bool) {
	if d == nil {
		return 0, false
	}
	completed := slices.ContainsFunc(d.History, func(t fsm.Transition) bool {
		return t.At == at && t.From == fsm.Applying && t.To == fsm.Completed
	})
	return max(0, at-d.Started), completed
}

func (n *Node) logAuditRecord(ctx context.Context, state *fsm.State, r *fsm.AuditRecord) {
	switch r.Action {
	case "deployment.phase":
		if _, target, found := strings.Cut(r.Detail, "verification failed, rolling back to "); found {
			n.config.Logger.WarnContext(ctx, msgRollback, "environment", r.Environment, "deployment", r.Object)
			n.config.Logger.InfoContext(ctx, fmt.Sprintf(msgRollingBack, target))
		}
	case "environment.rollback":
		n.config.Logger.InfoContext(ctx, fmt.Sprintf(msgRollingBack, strings.TrimPrefix(r.Detail, "to=")), "reason", r.Reason)
		if env := state.Environment(r.Environment); env != nil && env.Operation != nil && env.Operation.Gated {
			n.config.Logger.InfoContext(ctx, fmt.Sprintf(msgAwaiting, "the rollback away from "+r.Object, r.Object), "environment", r.Environment)
		}
	case "deployment.awaiting_approval":
		n.config.Logger.InfoContext(ctx, fmt.Sprintf(msgAwaiting, r.Object, r.Object), "environment", r.Environment, "reason", r.Detail)
	case "deployment.completed":
		if took, ok := reconciled(state.Deployment(r.Object), r.At); ok {
			n.config.Logger.InfoContext(ctx, fmt.Sprintf(msgCompleted, r.Environment, took))
		}
	case "deployment.rolled_back":
		n.config.Logger.InfoContext(ctx, msgRolledBack, "environment", r.Environment, "deployment", r.Object)
	case "deployment.failed":
		if d := state.Deployment(r.Object); d != nil {
			n.config.Logger.ErrorContext(ctx, "Deployment failed", "deployment", d.ID, "reason", r.Reason, "error", r.Detail)
		}
	}
}
