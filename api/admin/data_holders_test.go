package admin

import (
	"context"
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// refusingGuard refuses every removal that is not forced.
type refusingGuard struct{ Membership }

func (refusingGuard) RemoveUnlessLastHolder(context.Context, *pb.Caller, string) (uint64, error) {
	return 0, errOverloaded
}

func TestOnlyForceSkipsTheLeadersCheckOfHolders(t *testing.T) {
	a := serve(t, func(c *Config) { c.Membership = refusingGuard{c.Membership} })
	for _, force := range []bool{false, true} {
		if _, err := a.clusters.RemoveServer(t.Context(), &pb.RemoveServerRequest{Id: "n2", Force: force}); (err == nil) != force {
			t.Errorf("force %t: %v", force, err)
		}
	}
}
