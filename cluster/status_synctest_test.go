package cluster

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestStatusAndStatsOfEachNode(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		leader := l.leader()
		result := l.followers()[0].mustPropose("first")
		synctest.Sleep(time.Second)
		term := leader.node.leading.Load().Number
		servers := []Server{{"a", "10.0.0.1:7701", true}, {"b", "10.0.0.2:7701", true}, {"c", "10.0.0.3:7701", true}}
		for _, m := range ms {
			got := m.node.Status()
			stats := m.node.Stats()
			slices.SortFunc(got.Servers, func(a, b Server) int { return strings.Compare(a.ID, b.ID) })
			want := Status{
				NodeID: m.cfg.NodeID, Incarnation: m.node.Incarnation(), ClusterID: leader.node.Store().State().Meta().ClusterID, State: StateFollower, Term: term,
				LeaderID: leader.cfg.NodeID, LeaderGRPC: leader.cfg.GRPCAdvertise, AppliedIndex: result.Index, CommitIndex: max(got.CommitIndex, result.Index),
				HasQuorum: true, Servers: servers, CaughtUp: true, LastContact: got.LastContact, LeaderChanges: m.node.termEnds.History(),
			}
			peers := 0
			if m == leader {
				want.State = StateLeader
				peers = 2
			} else if time.Since(got.LastContact) > time.Second || stats.LastContact != time.Since(got.LastContact) {
				l.t.Errorf("%s heard its leader at %s, %s ago", m.cfg.NodeID, got.LastContact, stats.LastContact)
			}
			if fmt.Sprint(got) != fmt.Sprint(want) {
				l.t.Errorf("got  %+v\nwant %+v", got, want)
			}
			if stats.Term != term || stats.AppliedIndex != result.Index || stats.LastLogIndex < result.Index || !stats.HasLeader || stats.Leader != (m == leader) || len(stats.PeerContact) != peers {
				l.t.Errorf("%s: %+v", m.cfg.NodeID, stats)
			}
		}
	})
}

func TestNodeWithoutALeaderHasNoQuorum(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		follower := l.followers()[0]
		follower.node.splitBrainFenced.Store(true)
		if follower.node.Status().HasQuorum {
			l.t.Error("a side that yielded has a quorum")
		}
		follower.node.splitBrainFenced.Store(false)
		l.followers()[1].kill()
		l.leader().kill()
		time.Sleep(time.Minute)
		_, err := follower.propose(time.Second, poll("alone"))
		if !errors.Is(err, ErrNoLeader) || !strings.Contains(err.Error(), "gossip last saw "+follower.cfg.NodeID+", but not ") {
			l.t.Error(err)
		}
		status := follower.node.Status()
		stats := follower.node.Stats()
		if status.HasQuorum || stats.HasLeader || stats.Refused != 1 || stats.Unknown != 0 {
			l.t.Errorf("%+v\n%+v", status, stats)
		}
	})
}

func TestStatusWithoutRaft(t *testing.T) {
	bubble(t, func(l *lab) {
		m := l.three()[2]
		_ = m.stop()
		cfg := m.cfg
		cfg.NodeID = "another-host-name"
		cfg.Aside = "the disk is full"
		cfg.State = m.node.Store().State()
		n, err := Open(cfg)
		if err != nil {
			l.t.Fatal(err)
		}
		defer n.Close()
		other := "c leads another timeline"
		n.splitBrainWarning.Store(&other)
		got := n.Status()
		if got.NodeID != "c" || got.WaitsFor != "the disk is full" || len(got.Servers) != 3 || got.Servers[1] != (Server{"b", "10.0.0.2:7701", true}) || n.Stats().InFlight != 0 {
			l.t.Errorf("%+v", got)
		}
		n.waitReason.set("")
		if n.Status().WaitsFor != other || !n.LastContact("a").IsZero() {
			l.t.Errorf("%+v", n.Status())
		}
	})
}
