package web

import "github.com/prometheus/client_golang/prometheus"

// raftCollector has the metrics of a node's state in the raft group.
type raftCollector struct {
	node                                                               Node
	leader, hasLeader, quorum, term, applied, commit, caughtUp, halted *prometheus.Desc
}

func newRaftCollector(node Node) *raftCollector {
	d := func(name, help string) *prometheus.Desc {
		return prometheus.NewDesc("honua_raft_"+name, help, nil, nil)
	}
	return &raftCollector{
		node:      node,
		leader:    d("is_leader", "1 on the leader, 0 on other nodes."),
		hasLeader: d("has_leader", "1 while this node knows a leader."),
		quorum:    d("has_quorum", "1 while, from the view of this node, a leader is in contact with a majority of the voters."),
		term:      d("term", "Current Raft term, which increases with each election."),
		applied:   d("applied_index", "Index of the latest Raft log entry that this node has applied."),
		commit:    d("commit_index", "Index of the latest Raft log entry that this node knows to be committed."),
		caughtUp:  d("caught_up", "1 once this node has caught up with all acknowledged changes after starting."),
		halted:    d("halted", "1 if this node has halted because it cannot apply a Raft log entry."),
	}
}

// Describe sends the descriptions.
func (c *raftCollector) Describe(out chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{c.leader, c.hasLeader, c.quorum, c.term, c.applied, c.commit, c.caughtUp, c.halted} {
		out <- d
	}
}

// Collect sends the values of one moment.
func (c *raftCollector) Collect(out chan<- prometheus.Metric) {
	contact := c.node.Contact()
	gauge(out, c.leader, truth(contact.Leader))
	gauge(out, c.hasLeader, truth(contact.LeaderID != ""))
	gauge(out, c.quorum, truth(contact.HasQuorum))
	gauge(out, c.term, float64(contact.Term))
	gauge(out, c.applied, float64(contact.AppliedIndex))
	gauge(out, c.commit, float64(contact.CommitIndex))
	gauge(out, c.caughtUp, truth(contact.CaughtUp))
	gauge(out, c.halted, truth(contact.Halted != nil))
}
