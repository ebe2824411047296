//go:build linux

package sick

import (
	"context"
	"time"

	"golang.org/x/sys/unix"

	"github.com/honua-io/honua-gitops/test/lib/cell"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/relay"
)

// Trait says what a fault needs, or what to expect under it.
type Trait uint

// The traits.
const (
	// Etcd means that the fault applies to etcd too, whose only port for peers stands for Raft's.
	Etcd Trait = 1 << iota
	// Slow means that the node still takes part, so a rollback may take longer.
	Slow
	// blocksPorts means that some ports are unreachable while peers hear the node. The status must name the links.
	blocksPorts
	// leaderLink means that the fault is between the leader and one follower. That follower counts as the sick node,
	// and the role only selects the operator's first address.
	leaderLink
	// cutOff means that the node reaches nobody, so only /health/ready?for=current can fail.
	cutOff
	// unresponsive means that clients may get no response from the node.
	unresponsive
	// keepsUp means that the node must catch up while the fault lasts.
	keepsUp
	// needsDatabase adds a live PostGIS layer.
	needsDatabase
	// needsDNS makes the nodes advertise DNS names.
	needsDNS
	// needsSmallDisk gives each node a file system of its own.
	needsSmallDisk
)

// fault is one row of the table.
type fault struct {
	name   string
	inject injector
	traits Trait
}

// injector begins a fault on a node's host, and registers its repair with the site.
type injector func(s *Site, host int)

var (
	everything = cell.Packets{}
	raftPort   = cell.Packets{Port: harness.RaftPort}
	grpcPort   = cell.Packets{Port: harness.GRPCPort}
	gossipPort = cell.Packets{Port: harness.GossipPort}
)

// faults returns the table. No row drops or delays the packets of clients.
func faults() []fault {
	return []fault{
		{"raft-in", incoming(raftPort), blocksPorts | Etcd},
		{"raft-out", outgoing(raftPort), blocksPorts | keepsUp | Etcd},
		{"grpc-in", incoming(grpcPort), blocksPorts},
		{"grpc-out", outgoing(grpcPort), blocksPorts},
		{"grpc-both", bothWays(grpcPort), blocksPorts},
		{"grpc-refused", incoming(cell.Packets{Port: harness.GRPCPort, Reset: true}), blocksPorts},
		{"gossip-in", incoming(gossipPort), blocksPorts | keepsUp},
		{"gossip-out", outgoing(gossipPort), blocksPorts | keepsUp},
		{"all-in", incoming(raftPort, grpcPort, gossipPort), blocksPorts | Etcd},
		{"all-out", outgoing(raftPort, grpcPort, gossipPort), blocksPorts | Etcd},
		{"isolated", bothWays(everything), cutOff | Etcd},
		{"one-link", cutFromLeader, blocksPorts | leaderLink | Etcd},
		{"large-packets", bothWays(cell.Packets{LargerThan: 1400}), cutOff | Etcd},
		{"loss", bothWays(cell.Packets{Percent: 30}), Slow | Etcd},
		{"delay", roundTrips(400 * time.Millisecond), Slow | Etcd},
		{"killed", kill, unresponsive | Etcd},
		{"frozen", freeze, unresponsive | Etcd},
		{"starved", starve, Slow | Etcd},
		{"no-descriptors", exhaust(unix.RLIMIT_NOFILE), unresponsive | Etcd},
		{"no-writes", exhaust(unix.RLIMIT_FSIZE), Etcd},
		{"full-disk", fillDisk, needsSmallDisk},
		{"no-inodes", useUpInodes, needsSmallDisk},
		{"database-refused", loseDatabase(cell.Packets{Port: databasePort, Reset: true}), needsDatabase},
		{"database-silent", loseDatabase(cell.Packets{Port: databasePort}), needsDatabase},
		{"dead-name-server", loseNameServers(1), needsDNS | keepsUp},
		{"no-dns", loseNameServers(nameServerCount), needsDNS},
	}
}

func incoming(selections ...cell.Packets) injector { return firewall(cell.Packets.Into, selections) }
func outgoing(selections ...cell.Packets) injector { return firewall(cell.Packets.OutOf, selections) }
func bothWays(selections ...cell.Packets) injector { return firewall(cell.Packets.Between, selections) }

// firewall drops packets between a node and all its peers.
func firewall(direction func(cell.Packets, int, ...int) []cell.Rule, selections []cell.Packets) injector {
	return func(s *Site, host int) {
		var rules []cell.Rule
		for _, packets := range selections {
			rules = append(rules, direction(packets, host, s.peersOf(host)...)...)
		}
		s.drop(rules)
	}
}

func cutFromLeader(s *Site, host int) { s.drop(everything.Between(host, s.hostOf(s.firstLeader))) }

func roundTrips(duration time.Duration) injector {
	return func(s *Site, host int) {
		s.network.Hold(host, relay.Latency{Base: duration / 2})
		s.onHeal(func() { s.network.Hold(host, relay.Latency{}) })
	}
}

func kill(s *Site, host int) {
	s.Nodes[host].Kill()
	s.killed = append(s.killed, s.Nodes[host])
}

func freeze(s *Site, host int) { s.onHeal(s.Freeze(s.Nodes[host])) }

func starve(s *Site, host int) {
	s.onHeal(s.background(func(ctx context.Context) error { return s.Nodes[host].Throttle(ctx) }))
}

// exhaust lowers a resource limit of the running process to zero.
func exhaust(resource int) injector {
	return func(s *Site, host int) {
		pid := s.Nodes[host].PID()
		var original unix.Rlimit
		s.must(unix.Prlimit(pid, resource, nil, &original))
		s.must(unix.Prlimit(pid, resource, &unix.Rlimit{Max: original.Max}, nil))
		s.onHeal(func() { s.must(unix.Prlimit(pid, resource, &original, nil)) })
	}
}

func loseDatabase(packets cell.Packets) injector {
	return func(s *Site, host int) { s.drop(packets.OutOf(host, cell.Hub)) }
}

// loseNameServers silences the first name servers for all nodes. Open connections need no lookup, so it also restarts
// the sick node, which for a leader means an election.
func loseNameServers(count int) injector {
	return func(s *Site, host int) {
		for _, server := range s.nameServers[:count] {
			s.drop(everything.Into(server, s.peersOf(server)...))
		}
		s.Nodes[host].Kill()
		s.Nodes[host].Start()
	}
}
