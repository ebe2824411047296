package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/scaffold"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// layerFile is the YAML file of a layer with its own data file. Its arguments are the id, the type and the extension.
const layerFile = `datasources:
  - id: %[1]s
    type: %[2]s
    path: data/%[1]s.%[3]s
services:
  - id: maps
    layers:
      - id: %[1]s
        title: Places of %[1]s
        datasource: %[1]s
        geometryType: Point
        srid: 4326
        idColumn: id
        properties:
          - {name: id, type: integer}
          - {name: name, type: string}
`

const (
	// smallRows is the number of rows with which a layer starts.
	smallRows = 20
	// largeRows make a CSV file of 117 KiB. Above 64 KiB, a node imports it in a child process.
	largeRows = 3000
)

// putLayer writes the two files of a layer, whose format is CSV or GeoJSON. No two layers have the same data.
func (r *repository) putLayer(environment, id, format string, rows int) {
	row := "%d,%s,7.%03d,47.5"
	start := "id,name,lon,lat\n"
	separator := "\n"
	end := "\n"
	if format == "GeoJSON" {
		row = `{"type":"Feature","properties":{"id":%d,"name":%q},"geometry":{"type":"Point","coordinates":[7.%03d,47.5]}}`
		start = `{"type":"FeatureCollection","features":[`
		separator = ",\n"
		end = "]}\n"
	}
	lines := make([]string, rows)
	for i := range lines {
		lines[i] = fmt.Sprintf(row, i+1, fmt.Sprint(environment, " ", id, " ", i), i)
	}
	folder := "environments/" + environment
	extension := strings.ToLower(format)
	r.files[folder+"/layers/"+id+".yaml"] = fmt.Sprintf(layerFile, id, format, extension)
	r.files[folder+"/data/"+id+"."+extension] = start + strings.Join(lines, separator) + end
}

// newLayerRepository creates a repository in which each environment has the CSV layers layer0, layer1 and so on.
func newLayerRepository(t testing.TB, environments []string, layers int) (*repository, error) {
	r, err := newRepositoryOf(t, environments[0], func() ([]scaffold.File, error) { return nil, nil })
	if err != nil {
		return nil, err
	}
	for _, name := range environments {
		r.files["environments/"+name+"/metadata.yaml"] = "include: [layers/*.yaml]\n"
		r.files["environments/"+name+"/appsettings.json"] = publicAccess
		for i := range layers {
			r.putLayer(name, fmt.Sprint("layer", i), "CSV", smallRows)
		}
	}
	r.commit("Add the layers")
	return r, nil
}

// siteSpec describes a site. layers is their number in each environment.
type siteSpec struct {
	name, program        string
	environments, layers int
}

// site is a cluster that follows a repository with one YAML file and one data file per layer.
type site struct {
	deploying
	name    string
	commits int
}

// withSites starts some sites, and stops them after use.
func (b *bench) withSites(ctx context.Context, specs []siteSpec, use func([]*site) error) error {
	var sites []*site
	for _, spec := range specs {
		names := []string{"development"}
		for i := 1; i < spec.environments; i++ {
			names = append(names, environmentName(i))
		}
		repo, err := newLayerRepository(b.t, names, spec.layers)
		if err != nil {
			return err
		}
		cluster, err := b.withProgram(spec.program).startCluster(ctx, clusterSpec{
			repository: repo.httpURL(), environments: names,
			pollSeconds: neverSeconds, webhookSecret: hookSecret, policy: section{"AfterRollback": "auto"},
		})
		if err != nil {
			return err
		}
		defer cluster.stop() //nolint:revive // all sites run until use returns
		if _, err := cluster.awaitAll(ctx, 0); err != nil {
			return err
		}
		sites = append(sites, &site{deploying: deploying{cluster, repo}, name: spec.name})
	}
	return use(sites)
}

// edit changes the files of a site. It returns a path that only the new version serves, or "" if there is none.
type edit func(*site) (path string)

// addRow appends a row to the first layer of the first environment.
func addRow(s *site) string { return s.appendRow("layer0", smallRows) }

// addRowToLargeFile is addRow for the second layer, which it first fills with largeRows.
func addRowToLargeFile(s *site) string { return s.appendRow("layer1", largeRows) }

// appendRow adds a row to a CSV layer of the first environment, or as many as it takes to have minRows.
func (s *site) appendRow(layer string, minRows int) string {
	lines := strings.Count(s.repo.files["environments/development/data/"+layer+".csv"], "\n") // with the header
	rows := max(lines, minRows)
	s.repo.putLayer("development", layer, "CSV", rows)
	return fmt.Sprintf("/ogc/collections/%s/items/%d", layer, rows)
}

func editReadme(s *site) string {
	s.repo.files["README.md"] = fmt.Sprintln("Revision", s.commits)
	return ""
}

// addFiftyLayers adds layers in the format after which the site is named.
func addFiftyLayers(s *site) string {
	var id string
	for i := range 50 {
		id = fmt.Sprintf("new%d-%d", s.commits, i)
		s.repo.putLayer("development", id, s.name, smallRows)
	}
	return "/ogc/collections/" + id
}

// sample is the cost of one commit, in milliseconds.
type sample struct {
	// cpu is that of all nodes and their children. latency lasts from the webhook until every node serves the commit.
	cpu, latency float64
	// written is what all nodes wrote to disk, in megabytes.
	written float64
}

// afterwork is how long CPU time still counts after a commit is recorded, for cleanup in the background.
const afterwork = 100 * time.Millisecond

// push commits an edit, and measures its deployment. If timed, it polls the nodes for the latency, which costs them CPU.
func (s *site) push(ctx context.Context, change edit, timed bool) (sample, error) {
	ctx, cancel := context.WithTimeout(ctx, readyWithin)
	defer cancel()
	s.cluster.awaitNoChildren(ctx)
	return s.pushAtOnce(ctx, change, timed)
}

// pushTwice measures a commit, and another one right after it.
func (s *site) pushTwice(ctx context.Context, change edit) (costs [2]sample, err error) {
	costs[0], err = s.push(ctx, change, false)
	if err == nil {
		costs[1], err = s.pushAtOnce(ctx, change, false)
	}
	return costs, err
}

func (s *site) pushAtOnce(ctx context.Context, change edit, timed bool) (result sample, err error) {
	ctx, cancel := context.WithTimeout(ctx, readyWithin)
	defer cancel()
	s.commits++
	path := change(s)
	s.repo.commit("Change")
	written := writtenBy(s.cluster.pids())
	pids := [][]int{s.cluster.pids()}
	before, err := cpuOfAll(pids)
	if err != nil {
		return result, err
	}
	begun := time.Now()
	if timed {
		if err := deliver(ctx, s.cluster.Nodes[s.commits%nodeCount], fmt.Sprint(s.commits)); err != nil {
			return result, err
		}
	} else if err := s.sync(ctx); err != nil {
		return result, err
	}
	if err := s.cluster.awaitServed(ctx, path); err != nil {
		return result, err
	}
	result.latency = milliseconds(time.Since(begun))
	clock.Sleep(ctx, afterwork)
	after, err := cpuOfAll(pids)
	if err != nil {
		return result, err
	}
	result.written = writtenBy(s.cluster.pids()) - written
	result.cpu = milliseconds(sum(after[0]) - sum(before[0]))
	return result, nil
}

// sync requests a poll, and waits until the first environment has recorded the head and completed its deployment.
func (s *site) sync(ctx context.Context) error {
	all, err := s.cluster.client(0)
	if err != nil {
		return err
	}
	defer all.Close()
	if _, err := all.Environments().SyncEnvironment(ctx, &pb.SyncEnvironmentRequest{Environment: "development"}); err != nil {
		return err
	}
	head := s.repo.repo.Head("main")
	stateFile := filepath.Join(s.cluster.Nodes[0].Dir, "state", "development.json") // reading it costs the nodes nothing
	for clock.Sleep(ctx, 10*time.Millisecond) {
		var env struct {
			LatestCommit      string
			CurrentDeployment struct{ State string }
		}
		content, err := os.ReadFile(stateFile)
		if err == nil && json.Unmarshal(content, &env) == nil && env.LatestCommit == head && env.CurrentDeployment.State == "Completed" {
			return nil
		}
	}
	return errors.Join(errors.New("the commit was not deployed"), ctx.Err())
}

// awaitServed waits until every node serves a path, unless that is empty.
func (c *running) awaitServed(ctx context.Context, path string) error {
	if path == "" {
		return nil
	}
	for _, n := range c.Nodes { // one at a time, because the requests compete with the deployment
		if err := awaitServed(ctx, n, path); err != nil {
			return err
		}
	}
	return nil
}

// awaitNoChildren waits until idle child processes have exited, so that a commit gains nothing from the one before.
func (c *running) awaitNoChildren(ctx context.Context) {
	for _, pid := range c.pids() {
		for len(withDescendants(pid)) > 1 {
			if !clock.Sleep(ctx, 20*time.Millisecond) {
				return
			}
		}
	}
}
