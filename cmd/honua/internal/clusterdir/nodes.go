package clusterdir

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/network/connection"
)

// AddNode adds a node, or replaces the one with its name, and updates all archives and the directory's contexts.
func (d *Dir) AddNode(node nodearchive.Node, contexts connection.Store, now time.Time) error {
	if len(d.Nodes) == 0 {
		return fmt.Errorf("%s has no %s, so honua cluster init did not create it\n"+
			"Issue a certificate with honua tls server, and install the node like the others", d.path, nodesFile)
	}
	nodes := slices.Clone(d.Nodes)
	replaced := ""
	if i := d.index(node.Name); i >= 0 {
		replaced = nodes[i].Endpoint(nodes[i].Port)
		nodes[i] = node
	} else {
		nodes = append(nodes, node)
	}
	if err := validateNodes(nodes); err != nil {
		return err
	}
	ca, err := d.authority(now)
	if err != nil {
		return err
	}
	if err := d.issue(ca, node); err != nil {
		return err
	}
	if err := d.updateContexts(contexts, node.Endpoint(node.Port), replaced); err != nil {
		return err
	}
	d.Nodes = nodes
	return d.saveNodes()
}

// HasNode reports whether AddNode would replace a node of this name.
func (d *Dir) HasNode(name string) bool { return d.index(name) >= 0 }

// index returns the position of a node in Nodes, or -1.
func (d *Dir) index(name string) int {
	return slices.IndexFunc(d.Nodes, func(node nodearchive.Node) bool { return node.Name == name })
}

func (d *Dir) saveNodes() error {
	if err := d.writeJSON(nodesFile, d.Nodes); err != nil {
		return err
	}
	return d.writeArchives()
}

func validateNodes(nodes []nodearchive.Node) error {
	if !slices.ContainsFunc(nodes, func(node nodearchive.Node) bool { return !node.Replica }) {
		return errors.New("a cluster needs at least one node that is not a read replica")
	}
	// Names become file names, which are case-insensitive on Windows and macOS.
	taken := map[string]bool{"ca": true, "admin": true, "gossip": true, "deploy": true, "git-ca": true}
	listeners := map[string]string{}
	for _, node := range nodes {
		name := strings.ToLower(node.Name)
		if taken[name] {
			return fmt.Errorf("the name %s is reserved, or used twice: choose another one", node.Name)
		}
		taken[name] = true
		if node.Loopback() != nodes[0].Loopback() {
			return fmt.Errorf("%s and %s cannot reach each other, because only one is on loopback: use the machines' own IP addresses",
				nodes[0].Name, node.Name)
		}
		for _, port := range node.Ports().All() {
			endpoint := node.Endpoint(port)
			if other := listeners[endpoint]; other != "" {
				return fmt.Errorf("%s and %s would both use %s: choose another host, or NAME=HOST:PORT with ports at least five apart",
					other, node.Name, endpoint)
			}
			listeners[endpoint] = node.Name
		}
	}
	return nil
}
