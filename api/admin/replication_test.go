package admin

import (
	"context"
	"testing"

	"github.com/honua-io/honua-gitops/internal/health/peerreport"
	"github.com/honua-io/honua-gitops/internal/health/stopcheck"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestFailedBarrierCountsNoMember(t *testing.T) {
	reports := &peerreport.Table{Replication: func(_ context.Context, evidence stopcheck.Evidence) ([]stopcheck.Member, error) {
		if evidence == stopcheck.Barrier {
			return nil, errNoLeader
		}
		return []stopcheck.Member{{ID: "n1", Voter: true, Replication: stopcheck.Current}}, nil
	}}
	a := serve(t, func(c *Config) { c.PeerReports = reports })
	a.node.status.Servers = []RaftServer{{ID: "n1", Voter: true}}
	for withBarrier, want := range map[bool]string{false: "current", true: ""} {
		response, err := a.clusters.GetStatus(t.Context(), &pb.GetStatusRequest{WithBarrier: withBarrier})
		if err != nil {
			t.Fatal(err)
		}
		if got := response.GetServers()[0].GetReplication(); got != want || (response.FailureTolerance == nil) != withBarrier {
			t.Errorf("with a barrier: %t; the member is %q, want %q; the failure tolerance is %v", withBarrier, got, want, response.FailureTolerance)
		}
	}
}
