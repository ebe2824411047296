package attention

import (
	"fmt"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/health"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// hasOtherVoters reports whether the cluster has a voter other than the leader, to which leadership could be transferred.
func (c Cluster) hasOtherVoters() bool {
	return slices.ContainsFunc(c.Nodes, func(n Node) bool { return n.GetVoter() && n.GetId() != c.Status.GetLeaderId() })
}

// lacksGit reports whether n is a voter that cannot read the repository, and so could not deploy if it were the leader.
// It returns false if the leader is the only voter.
func (c Cluster) lacksGit(n Node) bool {
	return n.RepositoryError != "" && n.GetVoter() && c.hasOtherVoters()
}

// pollsLike returns the environments whose polls fail with the same error that n got when it tried to read the repository.
func (c Cluster) pollsLike(n Node) (environments []string) {
	for _, e := range c.Environments {
		if e.GetPollError() == n.RepositoryError {
			environments = append(environments, e.GetName())
		}
	}
	return environments
}

// gitAccess returns a finding for a node that cannot read the repository, unless a failed poll already reports the same error.
func gitAccess(c Cluster, n Node) []health.Finding {
	if !c.lacksGit(n) || len(c.pollsLike(n)) > 0 {
		return nil
	}
	return []health.Finding{health.NoGitAccess.With(n.RepositoryError)}
}

// nameLeader adds advice to those of `entries` that report a failure to poll Git, capture a table or send a
// notification. Only the leader does this work, and the cause may lie in its machine. So the advice names the leader and
// suggests a leadership transfer.
func nameLeader(c Cluster, entries []*pb.AttentionEntry) []*pb.AttentionEntry {
	leader := c.Status.GetLeaderId()
	if leader == "" || !c.hasOtherVoters() {
		return entries
	}
	leaderOnly := []string{health.PollFailed.Code, health.CaptureFailed.Code, health.NotificationFailed.Code}
	for _, entry := range entries {
		if entry.GetCode() == health.PollFailed.Code {
			nameNodesWithoutGit(c, entry)
		}
		if slices.Contains(leaderOnly, entry.GetCode()) {
			entry.Remedy += fmt.Sprintf("; if only the leader, %s, has this problem: honua cluster transfer-leader", leader)
		}
	}
	return entries
}

// nameNodesWithoutGit takes an entry that reports a failed poll of Git, and adds to it the ids of the nodes that got
// the same error.
func nameNodesWithoutGit(c Cluster, entry *pb.AttentionEntry) {
	isConcerned := func(environment string) bool { return slices.Contains(entry.GetEnvironments(), environment) }
	for _, n := range c.Nodes {
		if c.lacksGit(n) && slices.ContainsFunc(c.pollsLike(n), isConcerned) {
			entry.Nodes = append(entry.Nodes, n.GetId())
		}
	}
	if len(entry.GetNodes()) > 0 {
		entry.Message += "; it has failed on " + strings.Join(entry.GetNodes(), ", ")
	}
}
