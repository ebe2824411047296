package clusterdir

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/tailscale/hujson"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/network/connection"
	"github.com/honua-io/honua-gitops/internal/syntax/jsonc"
)

// AddNode adds a node, or replaces the one with its name, and updates all archives and the directory's contexts.
func (d *Dir) AddNode(node nodearchive.Node, contexts connection.Store, now time.Time) error {
	if err := d.RequireNodes(); err != nil {
		return fmt.Errorf("%w\nIssue a certificate with honua tls server, and install the node like the others", err)
	}
	nodes := slices.Clone(d.Nodes)
	replaced := ""
	if i := d.index(node.Name); i >= 0 {
		replaced = nodes[i].Endpoint(nodes[i].Port)
		node.HTTPPort = nodes[i].HTTPPort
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
	d.Nodes = nodes
	if err := d.enlist(node, replaced, contexts); err != nil {
		return fmt.Errorf("the certificate of %s was issued, but %s was not updated: %w\n%s",
			node.Name, d.file(nodesFile), err, tryAgain)
	}
	if err := d.writeArchives(); err != nil {
		return fmt.Errorf("%s lists %s now, but the install archives were not rewritten: %w\n%s",
			d.file(nodesFile), node.Name, err, tryAgain)
	}
	return nil
}

// enlist adds one of the Nodes to the contexts, the state and nodes.json. replaced is its earlier endpoint, or "".
func (d *Dir) enlist(node nodearchive.Node, replaced string, contexts connection.Store) error {
	if err := d.updateContexts(contexts, node.Endpoint(node.Port), replaced); err != nil {
		return err
	}
	if err := d.RecordJoined(node.Name, false); err != nil { // it is wanted, even if it was removed before
		return err
	}
	return d.writeJSON(nodesFile, d.Nodes)
}

// RemoveNode deletes a node from the directory and its contexts, if it is there. Its key moves to the replaced ones.
func (d *Dir) RemoveNode(name string, contexts connection.Store) error {
	if i := d.index(name); i >= 0 {
		nodes := slices.Delete(slices.Clone(d.Nodes), i, i+1)
		if err := validateNodes(nodes); err != nil {
			return err
		}
		if err := d.writeJSON(nodesFile, nodes); err != nil {
			return err
		}
		d.Nodes = nodes
	}
	return d.Sync(contexts)
}

// RequireNodes fails for a directory that has only certificates.
func (d *Dir) RequireNodes() error {
	if len(d.Nodes) == 0 {
		return fmt.Errorf("%s has no %s, so honua cluster init did not create it", d.path, nodesFile)
	}
	return nil
}

// loadNodes reads and validates nodes.json, which people edit. Its names become paths, and its hosts arguments of ssh.
func (d *Dir) loadNodes() error {
	content, err := d.read(nodesFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil {
		d.Nodes, err = parseNodes(content)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", d.file(nodesFile), err)
	}
	return nil
}

func parseNodes(content []byte) (nodes []nodearchive.Node, err error) {
	tree, err := jsonc.ParseFile(content)
	if err != nil {
		return nil, err
	}
	tree.Standardize()
	for v := range tree.All() { // encoding/json would leave the key at its default
		if literal, ok := v.Value.(hujson.Literal); ok && literal.Kind() == 'n' {
			return nil, fmt.Errorf("line %d: null is no value; leave the key out for its default", 1+bytes.Count(tree.Pack()[:v.StartOffset], []byte("\n")))
		}
	}
	decoder := json.NewDecoder(bytes.NewReader(tree.Pack()))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&nodes); err != nil {
		return nil, explainNodes(err)
	}
	for i := range nodes {
		nodes[i], err = nodes[i].Normalize()
		if err != nil {
			return nil, err
		}
	}
	return nodes, validateNodes(nodes)
}

// explainNodes rewords an error of encoding/json, which names the types of Go.
func explainNodes(err error) error {
	mismatch, ok := errors.AsType[*json.UnmarshalTypeError](err)
	if !ok {
		return fmt.Errorf("%s; a node has the keys name, host, port, httpPort and replica", strings.TrimPrefix(err.Error(), "json: "))
	}
	wanted := map[reflect.Kind]string{reflect.Int: "an integer without quotes", reflect.Bool: "true or false", reflect.String: "a string"}
	if want := wanted[mismatch.Type.Kind()]; want != "" {
		_, key, _ := strings.CutLast("."+mismatch.Field, ".") // the path begins with the node's position
		return fmt.Errorf("%s must be %s", key, want)
	}
	return errors.New(`it must be a list of nodes, such as [{"name": "node1", "host": "10.0.0.1"}]`)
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
