package attention

import (
	"fmt"
	"slices"

	"github.com/honua-io/honua-gitops/internal/health"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// hasOtherVoters reports whether the leadership could move.
func (c Cluster) hasOtherVoters() bool {
	return slices.ContainsFunc(c.Nodes, func(n Node) bool { return n.GetVoter() && n.GetId() != c.Status.GetLeaderId() })
}

// gitAccess names a node that cannot read the repository. In a cluster of one, the failed poll says it all.
func gitAccess(c Cluster, n Node) []health.Finding {
	if n.RepositoryError == "" || !n.GetVoter() || !c.hasOtherVoters() {
		return nil
	}
	return []health.Finding{health.NoGitAccess.With(n.RepositoryError)}
}

// nameLeader completes the entries about work that only the leader does. Its machine may be the cause, and nothing else
// in these entries says which one that is.
func nameLeader(c Cluster, entries []*pb.AttentionEntry) []*pb.AttentionEntry {
	leader := c.Status.GetLeaderId()
	if leader == "" || !c.hasOtherVoters() {
		return entries
	}
	leaderOnly := []string{health.PollFailed.Code, health.CaptureFailed.Code, health.NotificationFailed.Code}
	for _, entry := range entries {
		if slices.Contains(leaderOnly, entry.GetCode()) {
			entry.Remedy += fmt.Sprintf("; if only the leader, %s, has this problem: honua cluster transfer-leader", leader)
		}
	}
	return entries
}
