package admin

import (
	"context"
	"time"

	"github.com/honua-io/honua-gitops/internal/health/stopcheck"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// replicationTimeout is how long a linearizable GetStatus waits for the leader's report.
const replicationTimeout = 2 * time.Second

// replication returns the leader's report on the members, or nil if there is none.
func (s *clusters) replication(ctx context.Context, r *pb.GetStatusRequest) []stopcheck.Member {
	if s.PeerReports.Replication == nil {
		return nil
	}
	timeout := inspectionTime // a frozen leader must not delay a stale status more than any other node does
	if r.GetWithBarrier() || r.GetConsistency() == pb.Consistency_CONSISTENCY_LINEARIZABLE {
		timeout = replicationTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	members, err := s.PeerReports.Replication(ctx, stopcheck.EvidenceFor(r.GetWithBarrier()))
	if err != nil {
		s.Logger.Debug("the leader did not report on its followers", "error", err)
		return nil
	}
	return members
}

// addReplication adds the leader's report to a status.
func addReplication(status *pb.GetStatusResponse, facts stopcheck.Cluster) {
	if len(facts.Members) == 0 {
		return
	}
	status.FailureTolerance = new(uint32(facts.FailureTolerance()))
	for _, server := range status.GetServers() {
		// If this node has missed a change of the member's vote, the member must not count.
		if m, ok := facts.Member(server.GetId()); ok && m.Voter == server.GetVoter() {
			server.Replication = string(m.Replication)
			server.Unavailable = m.Unavailable
		}
	}
}
