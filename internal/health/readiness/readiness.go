// Package readiness decides whether a node that can serve should get readers (I23). It is pure.
package readiness

import "time"

// Purpose selects a readiness check. Each includes the ordinary one. The values are those of the parameter `for`.
type Purpose string

// The purposes.
const (
	// Ordinary fails only if other nodes are known to be better, so some node always passes it (I14).
	Ordinary Purpose = ""
	// Current is for load balancers that use all nodes when none is ready.
	Current Purpose = "current"
	// Rollout is for tools that restart one node after the other.
	Rollout Purpose = "rollout"
)

// Reason says why a node should get no readers.
type Reason string

// The reasons.
const (
	Starting    Reason = "starting"
	Outdated    Reason = "outdated"
	NoLeader    Reason = "no-leader"
	NoLeaderYet Reason = "no-leader-yet"
	NoVoteYet   Reason = "no-vote-yet"
)

const (
	// MaxLag is how long a node may be behind the active version of its default environment.
	MaxLag = 5 * time.Second
	// probePatience is how long a starting node waits for its peers' reports.
	probePatience = 2 * time.Second
	// maxLeaderless is the time without a leader after which a check that needs one fails. By then, the report of a
	// leader that died has expired.
	maxLeaderless = 10 * time.Second
	// rolloutPatience is how long after a start the check Rollout waits for a leader.
	rolloutPatience = time.Minute
)

// Facts are what a node knows about itself.
type Facts struct {
	Uptime time.Duration
	// WasReady means that it passed its previous ordinary check, so it may have readers.
	WasReady bool
	// Probed means that it has probed every voter at least once, successfully or not.
	Probed bool
	// ProbingFor is the time since it began to probe its peers.
	ProbingFor time.Duration
	// Ranking is the result of Evidence.Rank.
	Ranking
	// Lag is how long it has been behind, as far as it knows.
	Lag time.Duration
	// HasLeader means that it is in contact with a leader. Otherwise it has had none for Leaderless.
	HasLeader  bool
	Leaderless time.Duration
	// CaughtUp means that it has had all committed entries at some time since it started.
	CaughtUp bool
	// AwaitsVote means that it is configured to vote, and has not been promoted.
	AwaitsVote bool
}

// Check returns the reasons why a node fails a readiness check.
func Check(f Facts, purpose Purpose) (reasons []Reason) {
	// The grace period keeps readers from moving during each deployment. A node without readers needs none.
	inGracePeriod := f.WasReady && f.Lag < MaxLag
	// A voter that reaches nobody cannot know of a leader. It passes Rollout, or expired certificates would stall their repair.
	needsLeader := purpose == Current || (purpose == Rollout && f.PeerLeads)
	for _, rule := range []struct {
		reason  Reason
		applies bool
	}{
		{Starting, !f.WasReady && !f.Probed && f.ProbingFor < probePatience},
		{Outdated, f.Overtaken && !inGracePeriod},
		{NoLeader, needsLeader && !f.HasLeader && f.Leaderless >= maxLeaderless},
		{NoLeaderYet, purpose == Rollout && !f.HasLeader && !f.CaughtUp && f.Uptime < rolloutPatience},
		{NoVoteYet, purpose == Rollout && f.HasLeader && f.AwaitsVote},
	} {
		if rule.applies {
			reasons = append(reasons, rule.reason)
		}
	}
	return reasons
}
