package admin

import (
	"context"
	"testing"

	"google.golang.org/grpc/codes"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// upgrader is an Upgrader that calls a function.
type upgrader func() (fsm.Result, error)

func (u upgrader) FinishUpgrade(context.Context, *pb.Caller) (fsm.Result, error) { return u() }

// Finishing an upgrade twice is no error. If a node does not have the new version yet, the error names it and says that
// nothing was changed.
func TestFinishUpgrade(t *testing.T) {
	var refusal *fsm.Refusal
	a := serve(t, func(c *Config) {
		c.Upgrades = upgrader(func() (fsm.Result, error) {
			return fsm.Result{Index: c.Store.State().Index(), Refusal: refusal}, nil
		})
	})
	for _, refusal = range []*fsm.Refusal{nil, {Class: fsm.ClassExists, Reason: "format_in_force"}} {
		response, err := a.clusters.FinishUpgrade(t.Context(), &pb.FinishUpgradeRequest{})
		if err != nil || response.GetFormat() != a.node.Store().State().Meta().Format {
			t.Errorf("%v: %v, %v", refusal, response, err)
		}
	}
	refusal = &fsm.Refusal{Class: fsm.ClassPrecondition, Reason: "old_node", Message: "node n2 knows formats up to 12"}
	_, err := a.clusters.FinishUpgrade(t.Context(), &pb.FinishUpgradeRequest{})
	wantCode(t, err, codes.FailedPrecondition, "OLD_NODE")
}
