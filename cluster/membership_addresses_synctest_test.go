package cluster

import (
	"context"
	"fmt"
	"net"
	"slices"
	"sync"
	"testing"
	"time"
	"uuid"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/test/lib/memnet"
)

// decide proposes a command and returns a check that the cluster still has it: a repeated request must get the first
// response.
func (m *machine) decide(id string) (holds func(m *machine)) {
	m.lab.t.Helper()
	first := m.mustPropose(id)
	return func(m *machine) {
		m.lab.t.Helper()
		if again := m.mustPropose(id); again.Index != first.Index {
			m.lab.t.Errorf("I3: %s was acknowledged at index %d and is lost: it was executed again at %d", id, first.Index, again.Index)
		}
	}
}

// halt stops machines at the same time.
func (l *lab) halt(ms ...*machine) {
	l.t.Helper()
	for _, m := range ms {
		m.kill()
	}
}

// onRecord waits until the raft configuration has every machine as a voter at its present address.
func (l *lab) onRecord(ms ...*machine) {
	l.t.Helper()
	l.eventually(time.Minute, "the configuration has each node at its address", func() bool {
		leader := l.leader()
		if leader == nil {
			return false
		}
		return !slices.ContainsFunc(ms, func(m *machine) bool {
			s, ok := leader.node.group.Server(m.cfg.NodeID)
			return !ok || string(s.Address) != m.cfg.RaftAdvertise || s.Suffrage != raft.Voter
		})
	})
}

// A node that comes back with the address of another one counts as only one vote, its own, and no log is overwritten
// (I3, I15).
func TestAddressOfAnAbsentNodeIsReused(t *testing.T) {
	for _, first := range []string{"the one that lacks the decision", "the one that has it"} {
		t.Run(first, func(t *testing.T) {
			bubble(t, func(l *lab) {
				ms := l.three()
				a := ms[0]
				b := ms[1]
				c := ms[2]
				home := b.ip
				b.kill()
				l.awaitLeader()
				holds := c.decide("while b was away")
				l.halt(a, c)
				b.at(a.ip)
				starts := []*machine{b, c}
				if first == "the one that has it" {
					slices.Reverse(starts)
				}
				for _, m := range starts {
					m.start()
					time.Sleep(time.Second)
				}
				l.settle(b, c)
				holds(b)
				l.halt(b, c)
				b.at(home)
				for _, m := range ms {
					m.start()
				}
				l.settle(ms[:]...)
				holds(a)
				l.onRecord(ms[:]...)
			})
		})
	}
}

// While a cluster is stopped, its addresses may be exchanged or replaced in any way. It then continues without losing
// anything, and corrects the addresses in its configuration.
func TestAddressesFollowIdentities(t *testing.T) {
	for name, to := range map[string][3]int{
		"two swapped": {2, 1, 3}, "rotated": {2, 3, 1}, "rotated the other way": {3, 1, 2},
		"one new": {1, 2, 9}, "one new, one reused": {2, 9, 3}, "all new": {7, 8, 9},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(l *lab) {
				ms := l.three()
				holds := l.awaitLeader().decide("before")
				l.halt(ms[:]...)
				var join []string
				for _, host := range to {
					join = append(join, fmt.Sprintf("10.0.0.%d:7702", host))
				}
				for i, m := range ms {
					m.cfg.Join = join
					m.at(fmt.Sprintf("10.0.0.%d", to[i]))
				}
				for _, m := range ms {
					m.start()
				}
				l.settle(ms[:]...)
				l.onRecord(ms[:]...)
				for _, m := range ms {
					holds(m)
				}
				for range ms { // the cluster also works with other leaders
					leader := l.awaitLeader()
					leader.mustPropose(uuid.New().String())
					if err := leader.node.Transfer(l.t.Context(), nil, ""); err != nil {
						l.t.Error(err)
					}
				}
			})
		})
	}
}

// A node that crashed, or a copy of it, starts at another address while the cluster needs its vote. The next leader has the
// complete log, so it must find the node. No status may ask for the node to be started.
func TestAMovedNodeIsFoundAtOnce(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		leader := l.awaitLeader()
		moves := l.followers()[0]
		gone := l.followers()[1]
		moves.kill()
		holds := leader.decide("while it was away")
		gone.kill()
		moves.at("10.0.0.9")
		moves.start()
		l.settle(leader, moves)
		holds(moves)
		if m, ok := leader.node.gossip.Get(moves.cfg.NodeID); !ok || m.GRPC != moves.cfg.GRPCAdvertise {
			l.t.Errorf("the leader has it at %s", m.GRPC)
		}
		l.eventually(5*time.Second, "nobody is told to start it", func() bool { return leader.node.waitReason.get() == "" })
	})
}

// Nodes can swap their addresses one after the other while the cluster works.
func TestAddressesAreSwappedInAWorkingCluster(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		leader := l.awaitLeader()
		others := l.followers()
		x := others[0]
		y := others[1]
		holds := leader.decide("before")
		xIP := x.ip
		yIP := y.ip
		if err := x.stop(); err != nil {
			t.Error(err)
		}
		x.at("10.0.0.9")
		x.start()
		l.settle(x)
		if err := y.stop(); err != nil {
			t.Error(err)
		}
		y.at(xIP)
		y.start()
		l.settle(y)
		if err := x.stop(); err != nil {
			t.Error(err)
		}
		x.at(yIP)
		x.start()
		l.settle(x)
		l.onRecord(ms[:]...)
		holds(x)
	})
}

// The address of a stopped node is given to a node of another cluster. Neither cluster writes into the other's log or
// counts its nodes (I3).
func TestAddressIsReusedByAnotherCluster(t *testing.T) {
	for _, c := range []struct {
		name string
		ids  [3]string
	}{
		{"test", [3]string{"d", "e", "f"}}, {"other", [3]string{"a", "b", "c"}}, {"test", [3]string{"a", "b", "c"}},
	} {
		t.Run(c.name+" "+c.ids[0], func(t *testing.T) {
			bubble(t, func(l *lab) {
				ms := l.three()
				theirs := l.another(c.name, c.ids)
				a := ms[0]
				b := ms[1]
				c := ms[2]
				l.halt(a, theirs[2])
				theirs[2].at(a.ip)
				theirs[2].start()
				l.settle(theirs[2])
				c.kill()
				time.Sleep(5 * time.Second)
				if _, err := b.propose(3*time.Second, poll("alone")); err == nil || !notExecuted(err) {
					l.t.Errorf("I3: one node of three decides with another cluster's help: %v", err)
				}
				if id := theirs[2].node.clusterID(); id == b.node.clusterID() || id != theirs[0].node.clusterID() {
					l.t.Errorf("%s became a node of cluster %s", theirs[2].cfg.NodeID, id)
				}
				c.start()
				l.settle(b, c)
				holds := b.decide("together")
				theirs[2].kill()
				a.start()
				l.settle(ms[:]...)
				holds(a)
			})
		})
	}
}

// another starts a second cluster in the same network.
func (l *lab) another(name string, ids [3]string) (ms [3]*machine) {
	l.t.Helper()
	for i, id := range ids {
		ms[i] = l.machine("their-"+id, func(c *Config) {
			c.NodeID = id
			c.ClusterName = name
			c.Join = []string{"10.0.0.4:7702", "10.0.0.5:7702", "10.0.0.6:7702"}
		})
	}
	for _, m := range ms {
		m.start()
	}
	l.settle(ms[:]...)
	return ms
}

// Nodes that all start at once find each other although Cluster.Join only names machines that were replaced long ago.
func TestJoinNamesMachinesThatAreGone(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		l.awaitLeader().mustPropose("before")
		for _, m := range ms {
			if err := m.stop(); err != nil {
				l.t.Fatal(err)
			}
			m.cfg.Join = []string{"10.255.0.1:7702"}
		}
		for _, m := range ms {
			m.start()
		}
		l.settle(ms[:]...)
		l.awaitLeader().mustPropose("after")
		l.eventually(time.Minute, "gossip knows all of them again", func() bool {
			for _, m := range ms {
				if len(m.node.Members()) != len(ms) || !m.node.JoinsNobody() {
					return false
				}
			}
			return true
		})
	})
}

// resolver maps host names to addresses.
type resolver struct {
	mu    sync.Mutex
	hosts map[string]string
}

func (r *resolver) set(hosts map[string]string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.hosts = hosts
}

// namedHost is a host that reaches others by name.
type namedHost struct {
	*memnet.Host
	names *resolver
}

// Dial resolves the name, as the network does at each dial.
func (h namedHost) Dial(ctx context.Context, address string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	h.names.mu.Lock()
	if ip, ok := h.names.hosts[host]; ok {
		host = ip
	}
	h.names.mu.Unlock()
	return h.Host.Dial(ctx, net.JoinHostPort(host, port))
}

// Nodes swap their addresses, and for a while their names still lead to the old ones. The cluster continues as soon as the
// names are right (I3, I14).
func TestClusterSurvivesStaleDNSRecords(t *testing.T) {
	bubble(t, func(l *lab) {
		names := &resolver{}
		names.set(map[string]string{"a.test": "10.0.0.1", "b.test": "10.0.0.2", "c.test": "10.0.0.3"})
		var ms []*machine
		for _, id := range []string{"a", "b", "c"} {
			ms = append(ms, l.machine(id))
		}
		at := func(m *machine, ip string) {
			m.at(ip)
			m.cfg.Network = namedHost{l.net.Host(ip), names}
			m.cfg.RaftAdvertise = m.cfg.NodeID + ".test:7701"
			m.cfg.GRPCAdvertise = m.cfg.NodeID + ".test:7700"
		}
		for _, m := range ms {
			at(m, m.ip)
			m.start()
		}
		l.settle(ms...)
		holds := ms[0].decide("before")
		l.halt(ms...)
		at(ms[0], "10.0.0.2")
		at(ms[1], "10.0.0.1")
		for _, m := range ms {
			m.start()
		}
		time.Sleep(12 * time.Second)
		names.set(map[string]string{"a.test": "10.0.0.2", "b.test": "10.0.0.1", "c.test": "10.0.0.3"})
		l.eventually(10*time.Second, "someone leads once the names are right", func() bool { return l.leader() != nil })
		l.settle(ms...)
		for _, m := range ms {
			holds(m)
		}
	})
}
