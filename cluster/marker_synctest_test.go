package cluster

import (
	"bytes"
	"os"
	"testing"
	"time"
)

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
		if got, want := m.node.cluster(), ms[0].node.cluster(); got != want || hasBootstrapMarker(m.node.cfg.DataDirectory) {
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

// I15: the founder's Join list names no other node, so the cluster has to find it.
func TestWipedFounderWithMarkerRejoins(t *testing.T) {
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
