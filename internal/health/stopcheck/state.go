package stopcheck

import "github.com/honua-io/honua-gitops/fsm"

// Led returns the facts of a cluster from its leader's report on the members, and from the records of these members.
func Led(members []Member, state *fsm.State) Cluster {
	c := Cluster{HasLeader: true}
	for _, m := range members {
		record := state.Node(m.ID)
		m.Unavailable = record == nil || !record.Available
		c.Members = append(c.Members, m)
	}
	return c
}
