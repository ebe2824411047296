package devcluster

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/newrepo"
	"github.com/honua-io/honua-gitops/gitsync"
)

// Options say which cluster to run.
type Options struct {
	Nodes int
	// Dir is the folder of the cluster.
	Dir string
	// Repo is the Git working tree to follow, or the folder with the configuration in one. If it is "", the command creates one in Dir.
	Repo string
	// Environments are served, the first of them at /ogc. If there are none, those of the last run are served.
	Environments []string
	// BaseHTTP is the HTTP port of the first node, and the other nodes have the next ones. BasePort is the gRPC port of
	// the first node.
	BaseHTTP, BasePort int
	// PostGIS makes an example that reads from a database.
	PostGIS bool
	// Demo serves an environment that holds back a broken export. Later runs in the same directory keep that environment.
	Demo bool
	// DemoByDefault sets Demo for a new cluster, unless another option chooses what it serves.
	DemoByDefault bool
	// BaseMap is the URL template of raster tiles for the background of maps, "osm" for OpenStreetMap's, or empty.
	BaseMap string
}

// The defaults of Options, and how many nodes a cluster can begin with.
const (
	DefaultDir      = ".honua-dev"
	DefaultNodes    = 3
	DefaultBaseHTTP = 5000
	DefaultBasePort = 7700
	maxNodes        = 9

	defaultEnvironment = "development"
)

// NewLayout decides how to run the cluster, from the flags and from the record of an earlier run. changed reports whether a
// flag was given.
func NewLayout(o Options, changed func(flag string) bool) (Layout, error) {
	dir, err := filepath.Abs(o.Dir)
	if err != nil {
		return Layout{}, fmt.Errorf("--dir: %w", err)
	}
	layout := Layout{dir: dir, repo: filepath.Join(dir, "config"), branch: newrepo.Branch, ownRepo: true, postgis: o.PostGIS}
	earlier, found, err := readRecord(layout.recordFile())
	if err != nil {
		return Layout{}, err
	}
	if found {
		if err := o.continueFrom(earlier, changed); err != nil {
			return Layout{}, err
		}
		layout.scaffolded = earlier.Scaffolded
	}
	contentChosen := o.Repo != "" || o.PostGIS || len(o.Environments) > 0 || changed("demo")
	if o.DemoByDefault && !found && !contentChosen {
		o.Demo = true
	}
	if err := o.checkDemo(found && !earlier.Demo); err != nil {
		return Layout{}, err
	}
	demo := o.Demo || (earlier.Demo && o.Repo == "")
	layout.environments = o.chooseEnvironments(earlier, demo)
	layout.baseMap, err = parseBaseMap(o.BaseMap)
	if err != nil {
		return Layout{}, err
	}
	if o.Repo != "" {
		layout.repo, layout.directory, err = gitsync.Locate(o.Repo)
		if err == nil && layout.directory != "" {
			_, err = gitsync.ListEnvironments(o.Repo)
		}
		if err != nil {
			return Layout{}, fmt.Errorf("--repo %s is not a Git working tree, or a configuration in one; 'honua init' creates one", o.Repo)
		}
		branch, _ := gitsync.CheckedOutBranch(layout.repo)
		layout.ownRepo = false
		layout.branch = cmp.Or(branch, newrepo.Branch)
	}
	layout.nodes, err = layNodes(dir, o)
	if err != nil {
		return Layout{}, err
	}
	layout.record = record{Nodes: o.Nodes, BaseHTTP: o.BaseHTTP, BasePort: o.BasePort, Scaffolded: layout.scaffolded}
	layout.record.Demo = demo
	layout.record.DemoStarted = earlier.DemoStarted
	layout.record.Environments = layout.environments
	return layout, nil
}

// chooseEnvironments returns the environments to serve: those of the flag, else those of the last run, else the defaults.
func (o Options) chooseEnvironments(earlier record, demo bool) []string {
	chosen := o.Environments
	if len(chosen) == 0 && earlier.Demo == demo { // the user's own repository does not inherit the demo's
		chosen = earlier.Environments
	}
	switch {
	case len(chosen) == 0 && demo:
		return []string{demoEnvironment}
	case len(chosen) == 0:
		return []string{defaultEnvironment}
	case demo && !slices.Contains(chosen, demoEnvironment):
		return append(slices.Clip(chosen), demoEnvironment)
	}
	return chosen
}

// continueFrom uses the settings with which the cluster in the directory was made. It refuses flags that would change
// what cannot be changed.
func (o *Options) continueFrom(earlier record, changed func(string) bool) error {
	if !changed("nodes") {
		o.Nodes = earlier.Nodes
	}
	if !changed("base-http") {
		o.BaseHTTP = earlier.BaseHTTP
	}
	if !changed("base-port") {
		o.BasePort = earlier.BasePort
	}
	if o.Nodes < earlier.Nodes {
		return fmt.Errorf("%s has a cluster of %d nodes; with --nodes %d it may have no quorum. Leave the flag out, or name another --dir",
			o.Dir, earlier.Nodes, o.Nodes)
	}
	if o.BasePort != earlier.BasePort {
		return fmt.Errorf("the nodes in %s know each other at --base-port %d. Leave the flag out, or name another --dir", o.Dir, earlier.BasePort)
	}
	return nil
}
