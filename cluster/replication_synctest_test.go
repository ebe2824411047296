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
				members, err := m.node.replication(l.t.Context(), stopcheck.Heartbeat)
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
		if members, _ := leader.node.replication(l.t.Context(), stopcheck.Heartbeat); (stopcheck.Cluster{HasLeader: true, Members: members}).FailureTolerance() != 0 {
			l.t.Errorf("a follower that was just killed still counts: %+v", members)
		}
		time.Sleep(5 * time.Second)
		expect(stopcheck.Silent, 0)

		followers[0].kill()
		if members, err := leader.node.replication(l.t.Context(), stopcheck.Heartbeat); err == nil {
			l.t.Errorf("a leader without a quorum reports %+v", members)
		}
	})
}

// verdictOn returns what ok-to-stop says of a node, if it calls this machine.
func (m *machine) verdictOn(stopped *machine) stopcheck.Reason {
	m.lab.t.Helper()
	members, err := m.node.replication(m.lab.t.Context(), stopcheck.Barrier)
	if err != nil {
		m.lab.t.Fatal(err)
	}
	return stopcheck.Cluster{HasLeader: true, Members: members}.Check(stopped.cfg.NodeID).Reason
}

// I14: on an idle log, a voter with a hung disk responds to every heartbeat, and has every entry.
func TestBarrierShowsAHungDisk(t *testing.T) {
	bubble(t, func(l *lab) {
		l.onFrailDisks(3)
		leader := l.awaitLeader()
		sound := l.followers()[0]
		hung := l.followers()[1]
		time.Sleep(5 * time.Second)
		resume := hung.disk.hang()
		for _, called := range []*machine{leader, sound} {
			if got := called.verdictOn(sound); got != stopcheck.QuorumAtRisk {
				l.t.Errorf("%s says %s of the sound follower", called, got)
			}
			if got := called.verdictOn(hung); !(stopcheck.Verdict{Reason: got}).OK() {
				l.t.Errorf("%s says %s of the follower whose disk hangs", called, got)
			}
		}

		resumeOther := sound.disk.hang()
		if got := leader.verdictOn(sound); got != stopcheck.QuorumAtRisk {
			l.t.Errorf("without a committed barrier, the verdict is %s", got)
		}
		resume()
		resumeOther()
	})
}

func TestBarrierAllowsForSlowDisks(t *testing.T) {
	bubble(t, func(l *lab) {
		l.onFrailDisks(3)
		leader := l.awaitLeader()
		fast := l.followers()[0]
		slow := l.followers()[1]
		setFsync(500*time.Millisecond, slow)
		if got := leader.verdictOn(fast); got != stopcheck.QuorumRemains {
			l.t.Errorf("the verdict is %s", got)
		}
		setFsync(0, slow)
	})
}

func TestOnlyBarriersWriteAndAtMostOnceASecond(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		leader := l.awaitLeader()
		follower := l.followers()[0]
		time.Sleep(5 * time.Second)
		for evidence, want := range map[stopcheck.Evidence]uint64{stopcheck.Heartbeat: 0, stopcheck.Barrier: 3} {
			before := leader.lastIndex()
			for begun := time.Now(); time.Since(begun) < 2500*time.Millisecond; time.Sleep(20 * time.Millisecond) {
				if _, err := follower.node.replication(l.t.Context(), evidence); err != nil {
					l.t.Fatal(err)
				}
			}
			if got := leader.lastIndex() - before; got != want {
				l.t.Errorf("evidence %d: %d entries in 2.5 seconds, want %d", evidence, got, want)
			}
		}
	})
}
