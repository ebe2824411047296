package nodearchive

import (
	"cmp"
	"fmt"
	"math"
	"net"
	"net/netip"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
)

const (
	defaultPort = 7700
	minPort     = 1024 // the unit has no privileges
	maxPort     = 65535 - 4
)

var (
	namePattern = lazyregexp.New(`^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$`)
	// The last label starts with a letter, so that a mistyped IP address is no DNS name.
	hostPattern = lazyregexp.New(`^([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\.)*[a-z]([a-z0-9-]{0,61}[a-z0-9])?$`)
)

// Node is a member of a cluster.
type Node struct {
	Name string `json:"name"`
	// Host is the IP address or DNS name at which other nodes and the CLI reach the node.
	Host string `json:"host,omitempty"`
	// Port is the gRPC port, from which the others follow.
	Port int `json:"port,omitempty"`
	// HTTPPort replaces the HTTP port that follows from Port, unless it is 0.
	HTTPPort int  `json:"httpPort,omitempty"`
	Replica  bool `json:"replica,omitempty"`
	// BootstrapExpect is the number of nodes with which this one creates the cluster, or 1 if it can only join.
	BootstrapExpect int `json:"bootstrapExpect,omitempty"`
}

// ParseNode parses NAME=HOST or NAME=HOST:PORT into a voter that can only join.
func ParseNode(text string) (Node, error) {
	name, endpoint, found := strings.Cut(text, "=")
	if !found {
		return Node{}, fmt.Errorf("%q is not a node: write NAME=HOST or NAME=HOST:PORT, such as node1=10.0.0.1", text)
	}
	node := Node{Name: name, Host: strings.Trim(endpoint, "[]"), Port: defaultPort, BootstrapExpect: 1}
	if host, port, err := net.SplitHostPort(endpoint); err == nil {
		node.Host = host
		node.Port, err = strconv.Atoi(port)
		if err != nil || node.Port < minPort || node.Port > maxPort {
			return Node{}, fmt.Errorf("%s: write HOST or HOST:PORT, with a port from %d to %d", text, minPort, maxPort)
		}
	}
	return node.Normalize()
}

// Normalize returns the node with defaults for what a person may leave out, or an error if it is invalid.
func (n Node) Normalize() (Node, error) {
	n.Host = strings.ToLower(n.Host)
	n.Port = cmp.Or(n.Port, defaultPort)
	n.BootstrapExpect = cmp.Or(n.BootstrapExpect, 1)
	switch {
	case !namePattern().MatchString(n.Name):
		return Node{}, fmt.Errorf("%q cannot name a node: use up to 63 letters, digits, '.', '_' and '-'", n.Name)
	case !validHost(n.Host):
		return Node{}, fmt.Errorf("%s: %q is not a host: use the IP address or DNS name at which the other nodes reach it",
			n.Name, n.Host)
	case n.Port < minPort || n.Port > maxPort:
		return Node{}, fmt.Errorf("%s: port must be from %d to %d", n.Name, minPort, maxPort)
	case n.HTTPPort != 0 && (n.HTTPPort < minPort || n.HTTPPort > math.MaxUint16):
		return Node{}, fmt.Errorf("%s: httpPort must be from %d to %d", n.Name, minPort, math.MaxUint16)
	}
	return n, nil
}

func validHost(host string) bool {
	if ip, err := netip.ParseAddr(host); err == nil {
		return ip.Zone() == "" && !ip.IsUnspecified() && !ip.IsMulticast()
	}
	isRole := strings.HasSuffix(host, ".honua") // see tlsfiles.ServerRole
	return len(host) <= 253 && hostPattern().MatchString(host) && !isRole
}

// Ports are the ports on which a node listens.
type Ports struct{ GRPC, Raft, Gossip, HTTP, Console int }

// All returns the ports as a list.
func (p Ports) All() []int { return []int{p.GRPC, p.Raft, p.Gossip, p.HTTP, p.Console} }

// Ports returns the standard ports, or five consecutive ones if the node has its own port.
func (n Node) Ports() Ports {
	ports := Ports{GRPC: n.Port, Raft: n.Port + 1, Gossip: n.Port + 2, HTTP: n.Port + 3, Console: n.Port + 4}
	if n.Port == defaultPort {
		ports.HTTP = 5000
		ports.Console = 5080
	}
	ports.HTTP = cmp.Or(n.HTTPPort, ports.HTTP)
	return ports
}

// Endpoint returns the node's host:port for one of its ports.
func (n Node) Endpoint(port int) string { return net.JoinHostPort(n.Host, strconv.Itoa(port)) }

// Role returns "voter" or "read replica".
func (n Node) Role() string {
	if n.Replica {
		return "read replica"
	}
	return "voter"
}

// AddCommand returns the command that moves the node to an endpoint, HOST or HOST:PORT, and keeps its role.
func (n Node) AddCommand(endpoint string) string {
	command := "honua cluster add-node --dir DIR " + n.Name + "=" + endpoint
	if n.Replica {
		command += " --replica"
	}
	return command
}

// Loopback reports whether only its own machine can reach the node.
func (n Node) Loopback() bool { return n.Host == "localhost" || net.ParseIP(n.Host).IsLoopback() }
