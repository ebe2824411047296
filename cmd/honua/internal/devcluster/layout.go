package devcluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strconv"

	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
	"github.com/honua-io/honua-gitops/internal/scaffold"
)

// Layout has the nodes and the folders of a development cluster.
type Layout struct {
	dir          string
	environments []string
	repo         string
	directory    string // of the configuration in repo
	branch       string
	// ownRepo is set if this command may create the repository.
	ownRepo bool
	// postgis is set if the example reads from a database.
	postgis bool
	// scaffolded is the commit that this run or an earlier one made. It is empty
	// if there is none.
	scaffolded string
	baseMap    config.BaseMap
	nodes      []Node
	record     record
}

// Node has the folder and the addresses of one node.
type Node struct {
	id, dir                  string
	http, grpc, raft, gossip string
}

// record is stored for later runs on the same directory.
type record struct {
	Nodes      int    `json:"nodes"`
	BaseHTTP   int    `json:"baseHttp"`
	BasePort   int    `json:"basePort"`
	Scaffolded string `json:"scaffoldedCommit"`
	// Environments are those of the last run. Releases before 0.6.0 did not record them.
	Environments []string `json:"environments,omitempty"`
	// Demo means that the cluster was created with --demo, and DemoStarted that its change has been committed.
	Demo        bool `json:"demo,omitempty"`
	DemoStarted bool `json:"demoStarted,omitempty"`
}

func (l Layout) recordFile() string    { return filepath.Join(l.dir, "dev.json") }
func (l Layout) nodesFile() string     { return filepath.Join(l.dir, "nodes.json") }
func (l Layout) dataDirectory() string { return filepath.Join(l.dir, "data") }

// Addresses returns the gRPC addresses of all nodes.
func (l Layout) Addresses() []string {
	var list []string
	for _, node := range l.nodes {
		list = append(list, node.grpc)
	}
	return list
}

// content returns the files of the first commit of a new repository.
func (l Layout) content() func() ([]scaffold.File, error) {
	switch {
	case l.postgis:
		return scaffold.CapturedPostGISFiles
	case l.record.Demo:
		return scaffold.DemoFiles
	}
	return scaffold.Files
}

func (n Node) configFile() string { return filepath.Join(n.dir, "appsettings.json") }
func (n Node) logFile() string    { return filepath.Join(n.dir, "honua.log") }

// The ports of one node are its base port and these offsets.
const (
	raftOffset   = 1
	gossipOffset = 2
	portsPerNode = 10
	lastPort     = 65535
)

// layNodes chooses the folder and the addresses of each node.
func layNodes(dir string, o Options) ([]Node, error) {
	if o.Nodes < 1 || o.Nodes > maxNodes {
		return nil, fmt.Errorf("--nodes %d: a cluster begins with 1 to %d nodes", o.Nodes, maxNodes)
	}
	if o.BaseHTTP < 1 || o.BaseHTTP+o.Nodes-1 > lastPort {
		return nil, fmt.Errorf("--base-http %d: %d nodes have no ports there", o.BaseHTTP, o.Nodes)
	}
	if o.BasePort < 1 || o.BasePort+portsPerNode*(o.Nodes-1)+gossipOffset > lastPort {
		return nil, fmt.Errorf("--base-port %d: %d nodes have no ports there", o.BasePort, o.Nodes)
	}
	var nodes []Node
	taken := map[string]bool{}
	for i := range o.Nodes {
		id := "node" + strconv.Itoa(i+1)
		base := o.BasePort + portsPerNode*i
		node := Node{
			id: id, dir: filepath.Join(dir, id), http: loopbackPort(o.BaseHTTP + i),
			grpc: loopbackPort(base), raft: loopbackPort(base + raftOffset), gossip: loopbackPort(base + gossipOffset),
		}
		for _, address := range []string{node.grpc, node.raft, node.gossip} {
			taken[address] = true
		}
		nodes = append(nodes, node)
	}
	for _, node := range nodes {
		if taken[node.http] {
			return nil, fmt.Errorf("--base-http %d and --base-port %d: both want %s", o.BaseHTTP, o.BasePort, node.http)
		}
	}
	return nodes, nil
}

func loopbackPort(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }

func readRecord(path string) (known record, found bool, err error) {
	content, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return record{}, false, nil
	}
	if err != nil {
		return record{}, false, fmt.Errorf("read what the directory holds: %w", err)
	}
	if err := json.Unmarshal(content, &known); err != nil {
		return record{}, false, fmt.Errorf("%s is damaged: %w", path, err)
	}
	return known, true, nil
}

// writeJSON replaces a file in one step, so that readers see either the old content or the new one.
func writeJSON(path string, value any) error {
	content, err := json.MarshalIndent(value, "", "  ")
	if err != nil {
		return fmt.Errorf("encode %s: %w", path, err)
	}
	return durable.WriteFile(path, append(content, '\n'))
}
