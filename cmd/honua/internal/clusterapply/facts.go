package clusterapply

import (
	"crypto/x509"
	"net"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/health/stopcheck"
	"github.com/honua-io/honua-gitops/internal/view"
)

// Facts are everything that a plan depends on.
type Facts struct {
	Now       time.Time
	Request   Request
	Caller    Caller
	Directory Directory
	Nodes     []Node
	// Cluster is nil if no leader responds. ClusterError then says why.
	Cluster      *Cluster
	ClusterError string
}

// Request is what the command line asks for.
type Request struct {
	// Named limits the run to some nodes, and allows it to start them.
	Named         []string
	NewCluster    bool
	SkipHostCheck bool
	// Upgrade is the binary that all nodes should run, or nil.
	Upgrade *Binary
	// Own is the running binary. New nodes get it without Upgrade, and it performs the steps on hosts whose own cannot.
	Own *Binary
}

// Directory has the facts of a cluster directory that concern no single node.
type Directory struct {
	Path string
	// Unused and Founding are as in package clusterdir.
	Unused, Founding bool
	// Admin is the admin's certificate, or nil.
	Admin *x509.Certificate
	// GossipKey is a fingerprint.
	GossipKey string
	Shared    view.Settings
	// NextCA and SwitchedCA are as in package clusterdir.
	NextCA     []byte
	SwitchedCA bool
}

// Node is a node of the directory, with the report of its host.
type Node struct {
	Archive *nodearchive.Archive
	// Revisions are those that the host may have from this directory.
	Revisions []string
	// Joined is set if the directory knows that the node has been a member.
	Joined bool
	Host   Host
	// Baseline has the shared settings that the host last received, or nil.
	Baseline *view.Settings
}

func (n Node) name() string { return n.Archive.Node.Name }

// Endpoints returns the node's gRPC endpoint, and also its present one if the directory changes the port.
func (n Node) Endpoints() []string {
	node := n.Archive.Node
	endpoints := []string{node.Endpoint(node.Port)}
	for _, settings := range [][]byte{n.Host.Settings, n.Host.LoadedSettings} {
		if parsed, err := config.Parse(node.Name, settings, nil); err == nil {
			_, port, _ := net.SplitHostPort(parsed.API.GRPCAddress) // the settings are valid
			endpoints = append(endpoints, net.JoinHostPort(node.Host, port))
		}
	}
	slices.Sort(endpoints)
	return slices.Compact(endpoints)
}

// Cluster is what a cluster with a leader reports.
type Cluster struct {
	Quorum stopcheck.Cluster
	// Servers are in the order of a rolling restart.
	Servers []view.Server
	// Format is the format in effect.
	Format uint32
	// Unserved describes the layers that a node cannot serve, by node.
	Unserved map[string][]string
	Shared   view.Settings
	// Weakened describes the controls that the directory's shared settings would weaken.
	Weakened              []string
	RepositoryUnconfirmed bool
	// GossipKeys has the fingerprints of the keys that some node has, and PrimaryKeys of those that some node uses.
	GossipKeys, PrimaryKeys []string
}

// server returns a member, or nil. The cluster may be nil.
func (c *Cluster) server(name string) *view.Server {
	if i := c.position(name); i >= 0 {
		return &c.Servers[i]
	}
	return nil
}

func (c *Cluster) unserved(name string) []string {
	if c == nil {
		return nil
	}
	return c.Unserved[name]
}

func (c *Cluster) position(name string) int {
	if c == nil {
		return -1
	}
	return slices.IndexFunc(c.Servers, func(server view.Server) bool { return server.ID == name })
}

// clusterExists reports whether there is any sign of a cluster.
func (f *Facts) clusterExists() bool {
	return f.Cluster != nil || slices.ContainsFunc(f.Nodes, func(node Node) bool { return node.Host.HasState })
}
