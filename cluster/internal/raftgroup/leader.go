package raftgroup

import (
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/failover"
	"github.com/honua-io/honua-gitops/cluster/internal/transport"
)

// Term is an established term of this node: it leads, and has applied all entries of earlier terms.
type Term struct {
	Number uint64
	Raft   *raft.Raft
	Since  time.Time
	// AfterEnd is context.AfterFunc for the end of the term.
	AfterEnd func(f func()) (stop func() bool)
}

// Leader returns the leader that this node knows; "" if none.
func (g *Group) Leader() (id string, self bool) {
	r := g.raft.Load()
	if r == nil {
		return "", false
	}
	if g.Abstains() && time.Since(r.LastContact()) > g.cfg.Timeouts.Heartbeat() { // Raft does not time out meanwhile
		return "", false
	}
	_, server := r.LeaderWithID()
	return string(server), string(server) == g.cfg.Self
}

// CurrentLeader returns raft's term and its leader. The id is empty if the leader is not known.
func CurrentLeader(r *raft.Raft) failover.Leader {
	for {
		term := r.CurrentTerm()
		process, id := r.LeaderWithID() // see transport.EncodePeer
		if r.CurrentTerm() == term {
			return failover.Leader{Term: term, ID: string(id), Process: string(process)}
		}
	}
}

// LeadingTerm returns the current term, and whether this node leads in it.
func LeadingTerm(r *raft.Raft) (uint64, bool) {
	for {
		number := r.CurrentTerm()
		leads := r.State() == raft.Leader
		if r.CurrentTerm() == number {
			return number, leads
		}
	}
}

// Follows reports whether raft runs, and this node is not the cluster's leader.
func (g *Group) Follows() bool {
	r := g.raft.Load()
	return r != nil && (r.State() != raft.Leader || g.Deposed())
}

// Deposed reports whether a voter has responded with a later term. Raft does not act on that while it waits for the disk.
func (g *Group) Deposed() bool {
	term := g.raft.Load().CurrentTerm()
	return slices.ContainsFunc(g.Voters(), func(id string) bool { return g.contacts.Get(raft.ServerID(id)).LaterTerm > term })
}

// ContactPoll is the polling interval of a leader that waits for a follower's response.
const ContactPoll = 20 * time.Millisecond

// Contacts returns what this node, as the leader, has learned from its followers' responses.
func (g *Group) Contacts() *transport.Contacts { return g.contacts }

// LastContact returns when a follower last responded to this node as its leader, or the zero time.
func (g *Group) LastContact(nodeID string) time.Time {
	if nodeID == g.cfg.Self {
		return time.Now()
	}
	return g.contacts.Get(raft.ServerID(nodeID)).At
}

// InContact reports whether a follower has responded to this leader within Timeouts.MaxSilence.
func (g *Group) InContact(id string) bool {
	return time.Since(g.LastContact(id)) < g.cfg.Timeouts.MaxSilence()
}

// HasEntry reports whether a follower is in contact, in this leader's term, and has the log up to an index.
func (g *Group) HasEntry(id raft.ServerID, index uint64) bool {
	matched := g.contacts.Get(id).Matched
	return g.InContact(string(id)) && !g.Deposed() && matched.Term == g.raft.Load().CurrentTerm() && matched.PrevLogEntry >= index
}

// VotersInContact counts the voters that this leader reaches, with itself; 0 if it does not lead.
func (g *Group) VotersInContact() int {
	if _, self := g.Leader(); !self {
		return 0
	}
	reached := 0
	for _, id := range g.Voters() {
		if g.InContact(id) {
			reached++
		}
	}
	return reached
}

// OthersFormQuorum reports whether the voters in contact with this leader form a quorum without it.
func (g *Group) OthersFormQuorum() bool {
	voters := g.Voters()
	others := 0
	for _, id := range voters {
		if id != g.cfg.Self && g.InContact(id) {
			others++
		}
	}
	return others > len(voters)/2
}

// AwaitsFollowers reports whether this leader cannot commit until a follower responds: no majority has acknowledged its
// last entry, or a successor has not acknowledged a transfer.
func (g *Group) AwaitsFollowers() bool {
	if g.Transport().AwaitsSuccessor() {
		return true
	}
	last := g.raft.Load().LastIndex()
	voters := g.Voters()
	reached := 0
	for _, id := range voters {
		if id == g.cfg.Self || g.HasEntry(raft.ServerID(id), last) {
			reached++
		}
	}
	return reached <= len(voters)/2
}

// LastQuorumContact returns the newest time since which a majority of the voters has responded to this leader.
func (g *Group) LastQuorumContact() time.Time {
	var times []time.Time
	for _, id := range g.Voters() { // a node that has led knows at least one
		times = append(times, g.LastContact(id))
	}
	slices.SortFunc(times, time.Time.Compare)
	return times[(len(times)-1)/2]
}
