package admin

import (
	"context"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// stateForFormat returns a state that shows whether the cluster has enabled a format. This node's own state can only show
// that it has: a node that has just started may still be replaying entries from before the upgrade.
func (c *core) stateForFormat(ctx context.Context, needed uint32) (*fsm.State, error) {
	if state := c.Store.State(); state.FormatEnabled(needed) {
		return state, nil
	}
	return c.read(ctx, pb.Consistency_CONSISTENCY_LINEARIZABLE)
}

// requireFormat refuses a call unless a format is enabled. need says what needs it, as in "data files need format 3".
func (c *core) requireFormat(ctx context.Context, needed uint32, need string) error {
	state, err := c.stateForFormat(ctx, needed)
	if err != nil || state.FormatEnabled(needed) {
		return err
	}
	return errFormatNotEnabled(need)
}

func errFormatNotEnabled(need string) error {
	return &problem{
		failure: Precondition, reason: "format_not_in_force",
		message: need + ": upgrade every node, then run honua cluster finish-upgrade",
	}
}
