package cluster

import (
	"slices"
	"testing"
	"time"
)

// I23. A voter was down while both of its peers were replaced, and Raft cannot tell it of their successors.
func TestVoterCutOffFromRaftGoesByTheNewestVoters(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		away := ms[2]
		away.kill()
		var successors []*machine
		for i, id := range []string{"d", "e"} {
			m := l.machine(id, func(c *Config) {
				c.BootstrapExpect = 0
				c.Join = append(c.Join, "10.0.0.4:7702")
			}).start()
			successors = append(successors, m)
			l.eventually(time.Minute, id+" votes", func() bool { return l.leader() != nil && l.leader().suffrage(id) == "voter" })
			l.eventually(time.Minute, "its predecessor is removed", func() bool {
				return second(m.node.Remove(l.t.Context(), nil, ms[i].cfg.NodeID)) == nil
			})
			ms[i].kill()
		}
		l.settle(successors...)

		away.cfg.RaftBind = ":7799" // as if its port were blocked
		away.start()
		l.eventually(time.Minute, "it knows the voters of today", func() bool {
			return slices.Equal(slices.Sorted(slices.Values(away.node.reports.Contact().Voters)), []string{"c", "d", "e"})
		})
		l.eventually(time.Minute, "it has their reports", func() bool {
			fresh := away.node.reports.Fresh()
			return fresh.Of("d") != nil && fresh.Of("e") != nil
		})
		if own := away.node.group.Voters(); slices.Contains(own, "d") {
			l.t.Errorf("its own log names %q, so the test shows nothing", own)
		}
	})
}
