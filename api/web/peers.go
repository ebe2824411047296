package web

import (
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/health"
	"github.com/honua-io/honua-gitops/internal/health/peerreport"
	"github.com/honua-io/honua-gitops/internal/health/readiness"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// clusterMember describes a node that gets reports from its peers.
type clusterMember interface {
	PeerReports() *peerreport.Table
	// Served returns what the node reports to its peers about the data that it serves.
	Served() *pb.PeerReport
	// AwaitsVote reports whether the node is configured to vote, and has not been promoted.
	AwaitsVote() bool
}

var readinessConditions = map[readiness.Reason]health.Condition{
	readiness.Starting:    health.Starting,
	readiness.Outdated:    health.Outdated,
	readiness.NoLeader:    health.MayBeOutdated,
	readiness.NoLeaderYet: health.NoLeaderYet,
	readiness.NoVoteYet:   health.NoVoteYet,
}

// readinessFacts describes the node for package readiness. own is nil if it has no peers.
func (h *Health) readinessFacts(v view, own *pb.PeerReport, now time.Time) readiness.Facts {
	uptime := now.Sub(h.started)
	facts := readiness.Facts{Uptime: uptime, Probed: true, HasLeader: v.connected(), Leaderless: uptime, CaughtUp: v.contact.CaughtUp}
	member := h.member
	if member == nil {
		return facts
	}
	contact := member.PeerReports().Contact()
	facts.WasReady = h.wasReady.Load()
	facts.Probed = contact.Probed
	facts.ProbingFor = now.Sub(h.created)
	facts.Leaderless = min(uptime, now.Sub(contact.LastLeader))
	facts.AwaitsVote = member.AwaitsVote()
	evidence := readiness.Evidence{Voters: contact.Voters, Fresh: member.PeerReports().Fresh()}
	for _, e := range v.environments {
		isDefault := e.name == own.GetEnvironment()
		if e.behind() && v.connected() && (isDefault || !e.serves()) && evidence.Recorded == nil {
			evidence.Recorded = recordedReports(h.node.State(), own)
		}
		if e.behind() && isDefault {
			facts.Lag = v.lag(e, h.clusterTime())
		}
	}
	facts.Ranking = evidence.Rank(own)
	if facts.Overtaken {
		facts.Lag = max(facts.Lag, h.overtaken.duration(own, now))
	}
	return facts
}

// recordedReports stands in for the reports that a node with a blocked gRPC port does not get. The leader keeps these
// records up to date, so they are only fresh while the node has a leader. They say nothing about withdrawals.
func recordedReports(state *fsm.State, own *pb.PeerReport) (reports peerreport.Reports) {
	for n := range state.Nodes() {
		ready := n.Available
		for e := range state.Environments() {
			_, serves := n.Serving(e.Name)
			ready = ready && (serves || e.Active == nil || e.Retired)
		}
		served, _ := n.Serving(own.GetEnvironment())
		reports = append(reports, &pb.PeerReport{
			NodeId: n.ID, Environment: own.GetEnvironment(), Epoch: served.Epoch, ActivationIndex: served.Index, Ready: ready,
			WithdrawalIndex: own.GetWithdrawalIndex(), ErasureIndex: own.GetErasureIndex(),
		})
	}
	return reports
}

// lagTimer measures the lag of a node that Raft does not reach, from the first evidence that its version is outdated.
type lagTimer struct {
	mu     sync.Mutex
	served *pb.PeerReport
	since  time.Time
}

// duration returns the time since the first call for the served version.
func (t *lagTimer) duration(served *pb.PeerReport, now time.Time) time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	if readiness.CompareVersions(t.served, served) != 0 {
		t.served = served
		t.since = now
	}
	return now.Sub(t.since)
}
