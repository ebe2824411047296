package cluster

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/gossip"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/memnet"
)

func TestThreeNodesBootstrapOneCluster(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		id := ms[0].node.Status().ClusterID
		if id == "" {
			t.Fatal("the cluster has no id")
		}
		for _, m := range ms {
			s := m.node.Status()
			if s.ClusterID != id || len(s.Servers) != 3 || !s.HasQuorum || s.LeaderGRPC == "" {
				t.Errorf("%s: %+v", m.cfg.NodeID, s)
			}
			for _, server := range s.Servers {
				if !server.Voter {
					t.Errorf("%s: founder %s has no vote", m.cfg.NodeID, server.ID)
				}
			}
		}
		ms[1].mustPropose("first")
	})
}

func TestBootstrapNeedsExactlyTheExpectedVoters(t *testing.T) {
	for _, test := range []struct {
		name   string
		start  int
		change func(i int, c *Config)
		found  bool
	}{
		{"one alone without seeds", 1, func(_ int, c *Config) {
			c.BootstrapExpect = 1
			c.Join = nil
		}, true},
		{"one with seeds never founds", 1, func(_ int, c *Config) { c.BootstrapExpect = 1 }, false},
		{"two of three", 2, nil, false},
		{"different expectations", 3, func(i int, c *Config) { c.BootstrapExpect = 2 + min(i, 1) }, false},
		{"non-voters do not count", 3, func(i int, c *Config) { c.Voter = i > 0 }, false},
		{"five", 5, func(_ int, c *Config) { c.BootstrapExpect = 5 }, true},
	} {
		t.Run(test.name, func(t *testing.T) {
			bubble(t, func(l *lab) {
				var ms []*machine
				for i := range test.start {
					m := l.machine(string(rune('a' + i)))
					if test.change != nil {
						test.change(i, &m.cfg)
					}
					ms = append(ms, m)
				}
				for _, m := range ms {
					m.start()
				}
				if test.found {
					l.settle(ms...)
					return
				}
				time.Sleep(10 * time.Second)
				for _, m := range ms {
					if s := m.node.Status(); s.State != StateJoining || m.node.disk.HasState {
						t.Errorf("%s is %s", m.cfg.NodeID, s.State)
					}
				}
			})
		})
	}
}

func TestBootstrapWaitsForALateVoter(t *testing.T) {
	bubble(t, func(l *lab) {
		a := l.machine("a")
		b := l.machine("b")
		c := l.machine("c")
		b.start()
		c.start()
		time.Sleep(20 * time.Second)
		a.start()
		l.settle(a, b, c)
	})
}

// A voter that is not a seed is announced by a UDP broadcast, which can miss a peer. That peer must learn of the voter
// from a seed, without waiting 30 s or more for memberlist's own sync.
func TestBootstrapSurvivesLostGossipBroadcasts(t *testing.T) {
	for _, size := range []struct{ voters, seeds int }{{3, 1}, {5, 3}} {
		t.Run(fmt.Sprint(size.voters, " voters"), func(t *testing.T) {
			bubble(t, func(l *lab) {
				l.net.SetWeather(memnet.Weather{Random: rand.New(rand.NewPCG(1, 1)), Loss: 1})
				var ms []*machine
				for i := range size.voters {
					m := l.machine(fmt.Sprint("v", i+1))
					m.cfg.BootstrapExpect = size.voters
					m.cfg.Join = m.cfg.Join[:size.seeds]
					ms = append(ms, m.start())
					time.Sleep(100 * time.Millisecond)
				}
				l.eventually(2*gossip.RejoinInterval, "a leader is elected", func() bool { return l.leader() != nil })
				l.settle(ms...)
			})
		})
	}
}

// An initial voter that is restarted before it ran raft for the first time keeps its incarnation. Its peers, which may
// already count on it, accept it.
func TestInitialVoterMayRestartBeforeRaftStarts(t *testing.T) {
	bubble(t, func(l *lab) {
		a := l.machine("a")
		b := l.machine("b")
		c := l.machine("c")
		a.start()
		b.start()
		time.Sleep(time.Second)
		before := b.node.Incarnation()
		b.kill()
		b.start()
		if b.node.Incarnation() != before {
			t.Error("the incarnation changed although nothing was lost")
		}
		c.start()
		l.settle(a, b, c)
	})
}

func TestClusterResumesAfterAllNodesRestart(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		result := ms[0].mustPropose("before")
		for _, m := range ms {
			m.kill()
		}
		for _, m := range ms {
			m.start()
		}
		l.settle(ms[:]...)
		state, err := ms[2].linear(5 * time.Second)
		if err != nil || state.Index() < result.Index {
			t.Fatalf("state %v after the restart, %v: lost what was acknowledged at %d", state.Index(), err, result.Index)
		}
	})
}

func joinOnly(c *Config) { c.BootstrapExpect = 1 }

// singleNode is the configuration that honua cluster init writes for one node.
func singleNode(c *Config) {
	joinOnly(c)
	c.Join = c.Join[:1]
}

func withGossipKey(fill byte) func(*Config) {
	return func(c *Config) { c.GossipKey = bytes.Repeat([]byte{fill}, 32) }
}

func (m *machine) allowBootstrap() *machine {
	m.lab.t.Helper()
	if err := os.MkdirAll(m.cfg.DataDirectory, 0o700); err != nil {
		m.lab.t.Fatal(err)
	}
	if err := AllowBootstrap(m.cfg.DataDirectory); err != nil {
		m.lab.t.Fatal(err)
	}
	return m
}

func (m *machine) staysWithoutCluster(reason string) {
	m.lab.t.Helper()
	time.Sleep(3 * markerDelay)
	m.says(reason)
	if m.node.group.Raft() != nil {
		m.lab.t.Fatalf("%s has started Raft", m.cfg.NodeID)
	}
}

func (l *lab) awaitOneCluster(ms ...*machine) {
	l.t.Helper()
	time.Sleep(3 * markerDelay)
	l.settle(ms...)
	for _, m := range ms {
		got := m.node.expectedClusterID()
		if want := ms[0].node.expectedClusterID(); got != want || hasBootstrapMarker(m.node.cfg.DataDirectory) {
			l.t.Fatalf("%s is in cluster %q, want %q; marker: %v", m.cfg.NodeID, got, want, hasBootstrapMarker(m.node.cfg.DataDirectory))
		}
	}
}

func TestMarkerAllowsOneBootstrap(t *testing.T) {
	bubble(t, func(l *lab) {
		a := l.machine("a", singleNode).start()
		a.staysWithoutCluster("--new-cluster")
		l.awaitOneCluster(a.allowBootstrap())

		a.allowBootstrap() // a repeated installation
		a.kill()
		a.removeLog()
		a.start().staysWithoutCluster("--new-cluster")
	})
}

// I15: the first node's Join list names no other node, so the cluster has to find it.
func TestWipedFirstNodeWithMarkerRejoins(t *testing.T) {
	bubble(t, func(l *lab) {
		a := l.machine("a", singleNode).allowBootstrap().start()
		l.awaitOneCluster(a)
		b := l.machine("b", joinOnly).start()
		c := l.machine("c", joinOnly).start()
		l.awaitOneCluster(a, b, c)
		if a.node.JoinsNobody() {
			l.t.Error("the founder warns of its Join list")
		}
		a.kill()
		a.wipe()
		time.Sleep(2 * time.Minute) // gossip forgets it
		l.awaitOneCluster(b, c, a.allowBootstrap().start())
	})
}

func TestMarkersOnAllNodesCreateOneCluster(t *testing.T) {
	bubble(t, func(l *lab) {
		var ms []*machine
		for _, id := range []string{"a", "b", "c"} {
			ms = append(ms, l.machine(id, joinOnly).allowBootstrap().start())
		}
		l.awaitOneCluster(ms...)
	})
}

func TestMarkerWaitsWhileAClusterMayExist(t *testing.T) {
	for reason, start := range map[string]func(*lab) *machine{
		"needs 2 of the 3 nodes": func(l *lab) *machine { return l.machine("a").start() },
		"--new-cluster on a": func(l *lab) *machine {
			l.machine("a").start()
			return l.machine("b").start()
		},
		"gossip key differs": func(l *lab) *machine {
			l.machine("c", withGossipKey(2)).start()
			l.machine("b", withGossipKey(1)).start()
			return l.machine("a", withGossipKey(1)).start()
		},
		"c has the state": func(l *lab) *machine {
			ms := l.three()
			for _, m := range ms[:2] {
				m.kill()
				m.wipe()
			}
			ms[1].start()
			return ms[0].start()
		},
	} {
		t.Run(reason, func(t *testing.T) {
			bubble(t, func(l *lab) { start(l).allowBootstrap().staysWithoutCluster(reason) })
		})
	}
}

func TestWrongGossipKeyIsExplained(t *testing.T) {
	for name, wrong := range map[string]func(*Config){"another key": withGossipKey(2), "no key": func(*Config) {}} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(l *lab) {
				a := l.machine("a", withGossipKey(1)).start()
				b := l.machine("b", wrong).start()
				a.says("gossip key differs from that of "+b.cfg.GossipAdvertise, "Cluster.GossipKey")
				b.says("gossip key differs from that of " + a.cfg.GossipAdvertise)

				b.kill()
				b.cfg.GossipKey = a.cfg.GossipKey
				b.start()
				a.says("here are a, b")
			})
		})
	}
}

// One cluster is bootstrapped, by the first of the voters that agree about each other.
func TestOnlyTheFirstAgreedVoterBootstraps(t *testing.T) {
	for name, test := range map[string]struct {
		spoil func(self *string, expect *int, ids *[]string, replies peerStates)
		want  bool
	}{
		"the first of three": {func(*string, *int, *[]string, peerStates) {}, true},
		"the second":         {func(self *string, _ *int, _ *[]string, _ peerStates) { *self = "b" }, false},
		"one too few":        {func(_ *string, expect *int, _ *[]string, _ peerStates) { *expect = 4 }, false},
		"a node that never does": {func(_ *string, expect *int, ids *[]string, _ peerStates) {
			*expect = 0
			*ids = nil
		}, false},
		"one has state": {func(_ *string, _ *int, _ *[]string, replies peerStates) {
			replies["d"] = &pb.GetPeerStateResponse{HasState: true}
		}, false},
		"one does not answer": {func(_ *string, _ *int, _ *[]string, replies peerStates) { delete(replies, "c") }, false},
		"one expects more":    {func(_ *string, _ *int, _ *[]string, replies peerStates) { replies["c"].BootstrapExpect = 5 }, false},
		"one sees others": {func(_ *string, _ *int, _ *[]string, replies peerStates) {
			replies["c"].BootstrapIds = []string{"a", "c", "d"}
		}, false},
	} {
		self := "a"
		expect := 3
		ids := []string{"a", "b", "c"}
		replies := peerStates{}
		for _, id := range ids[1:] {
			replies[id] = &pb.GetPeerStateResponse{BootstrapExpect: 3, BootstrapIds: ids}
		}
		test.spoil(&self, &expect, &ids, replies)
		if mayBootstrap(self, expect, ids, replies) != test.want {
			t.Errorf("%s: %t", name, !test.want)
		}
	}
}
