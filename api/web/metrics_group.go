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

// groupCollector has the metrics of replication and gossip.
type groupCollector struct {
	group func() Group

	commit, logWrites, inFlight, proposals, leaderContact, peerContact, fastFailovers, leaderChanges, members *prometheus.Desc
}

// NewGroupCollector makes the metrics of what group returns at each scrape.
func NewGroupCollector(group func() Group) prometheus.Collector {
	d := func(name, help string, labels ...string) *prometheus.Desc {
		return prometheus.NewDesc("honua_"+name, help, labels, nil)
	}
	return &groupCollector{
		group:         group,
		commit:        d("raft_commit_duration_seconds", "Time for a proposal on this node, as the leader, to be committed and applied, or to fail."),
		logWrites:     d("raft_log_write_duration_seconds", "Duration of writes to this node's Raft log, including the fsync."),
		inFlight:      d("raft_proposals_in_flight", "Proposals in progress on this leader."),
		proposals:     d("raft_proposal_failures_total", "Proposals on this node that were not executed (refused) or whose outcome is uncertain (unknown).", "outcome"),
		leaderContact: d("raft_leader_last_contact_seconds", "Time since this node last heard from the leader; 0 on the leader."),
		peerContact:   d("raft_peer_last_contact_seconds", "Time since a follower last responded to this leader.", "peer"),
		fastFailovers: d("raft_fast_failovers_total", "Elections that this node started without a timeout, because the leader's process had exited."),
		leaderChanges: d("raft_leader_changes_total", "Changes of leader that this node has seen, by the cause that it knew a second later.", "cause"),
		members:       d("gossip_members", "Gossip members that this node knows, by status.", "status"),
	}
}

// Describe sends the descriptions.
func (c *groupCollector) Describe(out chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{c.commit, c.logWrites, c.inFlight, c.proposals, c.leaderContact, c.peerContact, c.fastFailovers, c.leaderChanges, c.members} {
		out <- d
	}
}

// Collect sends the numbers of one moment.
func (c *groupCollector) Collect(out chan<- prometheus.Metric) {
	g := c.group()
	buckets := make(map[float64]uint64, len(g.CommitBuckets))
	for bound, n := range g.CommitBuckets {
		buckets[bound.Seconds()] = n
	}
	out <- prometheus.MustNewConstHistogram(c.commit, g.Commits, g.CommitTime.Seconds(), buckets)
	out <- prometheus.MustNewConstSummary(c.logWrites, g.LogWrites, g.LogWriteTime.Seconds(), nil)
	gauge(out, c.inFlight, float64(g.InFlight))
	out <- prometheus.MustNewConstMetric(c.proposals, prometheus.CounterValue, float64(g.Refused), "refused")
	out <- prometheus.MustNewConstMetric(c.proposals, prometheus.CounterValue, float64(g.Unknown), "unknown")
	gauge(out, c.leaderContact, g.LastContact.Seconds())
	for peer, since := range g.PeerContact {
		gauge(out, c.peerContact, since.Seconds(), peer)
	}
	out <- prometheus.MustNewConstMetric(c.fastFailovers, prometheus.CounterValue, float64(g.FastFailovers))
	for cause, count := range g.LeaderChanges {
		out <- prometheus.MustNewConstMetric(c.leaderChanges, prometheus.CounterValue, float64(count), string(cause))
	}
	gauge(out, c.members, float64(g.MembersAlive), "alive")
	gauge(out, c.members, float64(g.MembersFailed), "failed")
}
