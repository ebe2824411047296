package harness

import (
	"net"
	"strconv"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/testports"
)

// These constants divide a cluster's block of reserved ports among its nodes.
const (
	portsPerNode = 10
	maxNodes     = 9
	httpOffset   = maxNodes * portsPerNode
)

// The ports of a node that has its own host.
const (
	HTTPPort   = 5000
	GRPCPort   = 7700
	RaftPort   = 7701
	GossipPort = 7702
)

// Ports is a block of ports that belongs to one cluster.
type Ports struct{ base int }

// Base is the gRPC port of the first node. Its raft and gossip ports are the next two. Each further node is ten ports
// higher.
func (p Ports) Base() int { return p.base }

// HTTP is the HTTP port of the first node; the others follow.
func (p Ports) HTTP() int { return p.base + httpOffset }

// TakePorts reserves the ports of a cluster until the test ends.
func TakePorts(t testing.TB) Ports {
	t.Helper()
	return Ports{base: testports.ForTest(t).Port(0)}
}

func loopback(port int) string { return hostPort("127.0.0.1", port) }

func hostPort(host string, port int) string { return net.JoinHostPort(host, strconv.Itoa(port)) }
