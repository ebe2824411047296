package web

import "github.com/prometheus/client_golang/prometheus"

// newRaftCollector reports a node's state in the Raft group.
func newRaftCollector(node Node) prometheus.Collector {
	return newCollector(single(node.Contact), nil,
		gauge("honua_raft_is_leader", "1 on the leader, 0 on other nodes.",
			func(c Contact) float64 { return truth(c.Leader) }),
		gauge("honua_raft_has_leader", "1 while this node knows a leader.",
			func(c Contact) float64 { return truth(c.LeaderID != "") }),
		gauge("honua_raft_has_quorum",
			"1 while, from the view of this node, a leader is in contact with a majority of the voters.",
			func(c Contact) float64 { return truth(c.HasQuorum) }),
		gauge("honua_raft_term", "Current Raft term, which increases with each election.",
			func(c Contact) uint64 { return c.Term }),
		gauge("honua_raft_applied_index", "Index of the latest Raft log entry that this node has applied.",
			func(c Contact) uint64 { return c.AppliedIndex }),
		gauge("honua_raft_commit_index", "Index of the latest Raft log entry that this node knows to be committed.",
			func(c Contact) uint64 { return c.CommitIndex }),
		gauge("honua_raft_caught_up", "1 once this node has caught up with all acknowledged changes after starting.",
			func(c Contact) float64 { return truth(c.CaughtUp) }),
		gauge("honua_raft_halted", "1 if this node has halted because it cannot apply a Raft log entry.",
			func(c Contact) float64 { return truth(c.Halted != nil) }),
	)
}
