// Package stopcheck decides whether a node may be stopped without costing the cluster its quorum, or its rollbacks. `honua
// cluster ok-to-stop`, rolling restarts and the failure tolerance all use this rule.
//
// Only votes, the Raft log, room on the disk and the part in rollbacks count.
// Broken layers or differing settings do not, because a restart is often their repair.
package stopcheck

import (
	"context"
	"slices"
)

// Replication says how a member follows the leader's log. The values are part of the API.
type Replication string

const (
	// Current means that the member has just responded, and has every committed entry.
	Current Replication = "current"
	// Behind means that the member may be running, but has not shown that it is current.
	Behind Replication = "behind"
	// DiskFull means that the member is current, and would leave the cluster at its next larger write; see WithRoom.
	DiskFull Replication = "disk_full"
	// Silent means that the member does not respond.
	Silent Replication = "silent"
)

// Member is a node in the Raft configuration.
type Member struct {
	ID string
	// Voter means that the node has its vote. AwaitsVote means that it is configured to vote, and has none yet.
	Voter, AwaitsVote bool
	Replication       Replication
	// Unavailable means that the leader leaves the node out of deployments and rollbacks; see package participation.
	Unavailable bool
}

// Evidence is how a member shows that it is current.
type Evidence int

const (
	// Heartbeat is a fresh response with every committed entry. It needs no write, so on an idle log a hung disk passes.
	Heartbeat Evidence = iota
	// Barrier is a fresh entry that the member has stored.
	Barrier
)

// EvidenceFor returns the evidence that a request with the field with_barrier needs.
func EvidenceFor(withBarrier bool) Evidence {
	if withBarrier {
		return Barrier
	}
	return Heartbeat
}

// Source returns the members as the leader sees them, after it has confirmed its quorum.
type Source func(context.Context, Evidence) ([]Member, error)

// Cluster has the facts on which a check is based.
type Cluster struct {
	// HasLeader means that a leader has just confirmed its quorum.
	HasLeader bool
	Members   []Member
}

// Reason is the code of a verdict. The values are part of the CLI's JSON.
type Reason string

// The reasons why a node may be stopped.
const (
	NotVoter      Reason = "not_voter"
	AlreadySilent Reason = "already_silent"
	QuorumRemains Reason = "quorum_remains"
)

// The reasons why it may not.
const (
	UnknownNode Reason = "unknown_node"
	NoLeader    Reason = "no_leader"
	// QuorumAtRisk means that other voters have to return, catch up or get their vote first.
	QuorumAtRisk Reason = "quorum_at_risk"
	// RollbacksAtRisk means that the quorum would remain, but that too few of its voters could stage a rollback.
	RollbacksAtRisk Reason = "rollbacks_at_risk"
	// TooFewVoters means that waiting does not help: the others are current, but one or two voters cannot spare any.
	TooFewVoters Reason = "too_few_voters"
)

// Verdict is the result of Check.
type Verdict struct {
	Reason Reason
	// WaitsFor has the members that should count and do not, if the reason is QuorumAtRisk or RollbacksAtRisk.
	WaitsFor []Member
}

// OK reports whether the node may be stopped.
func (v Verdict) OK() bool {
	return v.Reason == NotVoter || v.Reason == AlreadySilent || v.Reason == QuorumRemains
}

// Check decides whether a node may be stopped now.
func (c Cluster) Check(id string) Verdict {
	target, known := c.Member(id)
	switch {
	case len(c.Members) == 0: // the facts are from a node that has not joined yet
		return Verdict{Reason: NoLeader}
	case !known:
		return Verdict{Reason: UnknownNode}
	case !target.Voter:
		return Verdict{Reason: NotVoter}
	case target.Replication == Silent:
		return Verdict{Reason: AlreadySilent}
	case !c.HasLeader:
		return Verdict{Reason: NoLeader}
	}
	if c.spareVoters(id, Member.replicates) < 0 {
		if missing := c.missing(id, Member.replicates); len(missing) > 0 {
			return Verdict{Reason: QuorumAtRisk, WaitsFor: missing}
		}
		return Verdict{Reason: TooFewVoters}
	}
	// If no rollback is possible now, the stop takes nothing away, and a restart may be the repair.
	if c.spareVoters("", Member.stages) >= 0 && c.spareVoters(id, Member.stages) < 0 {
		return Verdict{Reason: RollbacksAtRisk, WaitsFor: c.missing(id, Member.stages)}
	}
	return Verdict{Reason: QuorumRemains}
}

// missing returns the other members that should count, and do not.
func (c Cluster) missing(stopped string, counts func(Member) bool) (members []Member) {
	for _, m := range c.Members {
		if m.ID != stopped && (m.Voter || m.AwaitsVote) && !counts(m) {
			members = append(members, m)
		}
	}
	return members
}

// FailureTolerance returns how many more voters may fail before the quorum is lost, or rollbacks stop.
func (c Cluster) FailureTolerance() int {
	if !c.HasLeader {
		return 0
	}
	return max(0, c.spareVoters("", Member.stages))
}

// Member returns the member with an id.
func (c Cluster) Member(id string) (Member, bool) {
	i := slices.IndexFunc(c.Members, func(m Member) bool { return m.ID == id })
	if i < 0 {
		return Member{}, false
	}
	return c.Members[i], true
}

// spareVoters returns by how many the voters that count exceed the quorum once a node is stopped.
func (c Cluster) spareVoters(stopped string, counts func(Member) bool) int {
	var voters, current int
	for _, m := range c.Members {
		if m.Voter {
			voters++
		}
		if counts(m) && m.ID != stopped {
			current++
		}
	}
	return current - (voters/2 + 1)
}

func (m Member) replicates() bool { return m.Voter && m.Replication == Current }

func (m Member) stages() bool { return m.replicates() && !m.Unavailable }
