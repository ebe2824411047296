package cluster

import (
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/health/stopcheck"
)

func TestReplicationCountsOnlyFreshResponses(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		leader := l.awaitLeader()
		followers := l.followers()
		expect := func(want stopcheck.Replication, tolerance int) {
			l.t.Helper()
			for _, m := range []*machine{leader, followers[0]} {
				members, err := m.node.replication(l.t.Context())
				facts := stopcheck.Cluster{HasLeader: true, Members: members}
				got, _ := facts.Member(followers[1].cfg.NodeID)
				if err != nil || got.Replication != want || facts.FailureTolerance() != tolerance {
					l.t.Errorf("%s reports %+v, %v; want %s", m.cfg.NodeID, members, err, want)
				}
			}
		}
		index := leader.mustPropose("first").Index
		expect(stopcheck.Current, 1)
		for _, m := range leader.node.group.Replication(l.t.Context(), index+100, time.Now()) {
			if m.ID != leader.cfg.NodeID && m.Replication != stopcheck.Behind {
				l.t.Errorf("%s lacks entries, but is %s", m.ID, m.Replication)
			}
		}

		followers[1].kill()
		time.Sleep(10 * time.Millisecond)
		if members, _ := leader.node.replication(l.t.Context()); (stopcheck.Cluster{HasLeader: true, Members: members}).FailureTolerance() != 0 {
			l.t.Errorf("a follower that was just killed still counts: %+v", members)
		}
		time.Sleep(5 * time.Second)
		expect(stopcheck.Silent, 0)

		followers[0].kill()
		if members, err := leader.node.replication(l.t.Context()); err == nil {
			l.t.Errorf("a leader without a quorum reports %+v", members)
		}
	})
}
