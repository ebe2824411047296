package web

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/honua-io/honua-gitops/internal/health/leaderchange"
)

// Group has the measurements of a node's replication and gossip. Counters begin with the process.
type Group struct {
	// Commits is the number of proposals that ended on this node while it led, and CommitTime the sum of their
	// durations. CommitBuckets has the number of those that took at most a certain time.
	Commits       uint64
	CommitTime    time.Duration
	CommitBuckets map[time.Duration]uint64
	// InFlight are proposals that have not ended; Refused and Unknown those that
	// were not executed, or whose outcome is not known.
	InFlight         int
	Refused, Unknown uint64
	// LogWrites are writes to the log, each with an fsync; LogWriteTime is their sum.
	LogWrites    uint64
	LogWriteTime time.Duration
	// LastContact is how long ago a follower heard its leader; 0 on the leader.
	LastContact time.Duration
	// PeerContact is how long ago each follower answered this leader; empty elsewhere.
	PeerContact map[string]time.Duration
	// FastFailovers counts the elections that this node started because the leader's process had exited.
	FastFailovers uint64
	// LeaderChanges counts the changes of leader that this node has seen.
	LeaderChanges map[leaderchange.Cause]uint64
	// MembersAlive and MembersFailed count the members as gossip sees them.
	MembersAlive, MembersFailed int
}

// NewGroupCollector makes the metrics of what group returns at each scrape.
func NewGroupCollector(group func() Group) prometheus.Collector {
	return newCollector(single(group), nil,
		family("honua_raft_commit_duration_seconds",
			"Time for a proposal on this node, as the leader, to be committed and applied, or to fail.",
			func(g Group, s series) {
				buckets := make(map[float64]uint64, len(g.CommitBuckets))
				for bound, n := range g.CommitBuckets {
					buckets[bound.Seconds()] = n
				}
				s.histogram(g.Commits, g.CommitTime.Seconds(), buckets)
			}),
		family("honua_raft_log_write_duration_seconds",
			"Duration of writes to this node's Raft log, including the fsync.",
			func(g Group, s series) {
				s.out <- prometheus.MustNewConstSummary(s.desc, g.LogWrites, g.LogWriteTime.Seconds(), nil)
			}),
		gauge("honua_raft_proposals_in_flight", "Proposals in progress on this leader.",
			func(g Group) int { return g.InFlight }),
		family("honua_raft_proposal_failures_total",
			"Proposals on this node that were not executed (refused) or whose outcome is uncertain (unknown).",
			func(g Group, s series) {
				s.counter(float64(g.Refused), "refused")
				s.counter(float64(g.Unknown), "unknown")
			}, "outcome"),
		gauge("honua_raft_leader_last_contact_seconds",
			"Time since this node last heard from the leader; 0 on the leader.",
			func(g Group) float64 { return g.LastContact.Seconds() }),
		family("honua_raft_peer_last_contact_seconds", "Time since a follower last responded to this leader.",
			func(g Group, s series) {
				for peer, since := range g.PeerContact {
					s.gauge(since.Seconds(), peer)
				}
			}, "peer"),
		counter("honua_raft_fast_failovers_total",
			"Elections that this node started without a timeout, because the leader's process had exited.",
			func(g Group) uint64 { return g.FastFailovers }),
		family("honua_raft_leader_changes_total",
			"Changes of leader that this node has seen, by the cause that it knew a second later.",
			func(g Group, s series) {
				for cause, count := range g.LeaderChanges {
					s.counter(float64(count), string(cause))
				}
			}, "cause"),
		family("honua_gossip_members", "Gossip members that this node knows, by status.",
			func(g Group, s series) {
				s.gauge(float64(g.MembersAlive), "alive")
				s.gauge(float64(g.MembersFailed), "failed")
			}, "status"),
	)
}
