//go:build linux

package sick

import (
	"crypto/rand"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

const environment = "development"

// version is the content of a commit. Its data file has the version as the name of the first city.
type version string

const (
	good version = "good"
	// bad also lacks the filter of the database layer.
	bad   version = "bad"
	fixed version = "fixed"
)

// These are the sizes of data files, in cities. Even the small one takes several packets. The large one takes long
// enough to import for harness.Node.HoldImports.
const (
	smallFile = 100
	largeFile = 40_000
)

// start returns a healthy cluster that serves the good version.
func start(t testing.TB, c Case) *Site {
	s := NewSite(t, c, nil)
	s.write(good, smallFile)
	s.commit()
	for _, n := range s.Nodes {
		n.Start()
	}
	s.awaitCompleted(good)
	return s
}

// deploy commits a version to a healthy cluster, and waits until its deployment has completed.
func (s *Site) deploy(v version) {
	s.write(v, smallFile)
	s.commit()
	s.awaitCompleted(v)
}

func (s *Site) awaitCompleted(v version) {
	s.await("deploying to the healthy cluster", func() error { return s.checkServed(v, s.Nodes...) })
	s.AwaitSettled(environment)
	s.AwaitReady()
	s.AwaitHealthy()
}

// write puts a version into the working tree, and returns the SHA-256 of its data file.
func (s *Site) write(v version, cities int) string {
	if s.database != "" {
		layer := map[string]any{
			"id": "sites", "title": "Sites", "datasource": "gis", "table": "sites",
			"geometryColumn": "geom", "geometryType": "Point", "srid": 4326,
		}
		if v != bad {
			layer["filter"] = siteFilter
		}
		s.Repo.AddTable(environment, layer, map[string]any{"id": "gis", "type": "PostgreSQL", "connectionString": s.database})
	}
	return s.Repo.WriteCities(environment, string(v), cities)
}

// commit commits the working tree with a new description, so that its Raft entry exceeds one packet even if compressed.
func (s *Site) commit() {
	var description strings.Builder
	for description.Len() < 2*ethernetMTU {
		description.WriteString(rand.Text())
	}
	s.Repo.SetDescription(environment, description.String())
}

// checkCompleted returns an error unless the deployment of the last commit has completed.
func (s *Site) checkCompleted() error {
	state, err := s.Sound[0].State(environment)
	if err != nil {
		return err
	}
	commits := s.Repo.Commits()
	if d := state.LastSuccessfulDeployment; d == nil || d.Commit != commits[len(commits)-1] || d.State != "Completed" {
		return fmt.Errorf("the deployment has not completed: %+v", state.CurrentDeployment)
	}
	return nil
}

// checkServed returns an error unless readers get a version from all these nodes.
func (s *Site) checkServed(v version, nodes ...*harness.Node) error {
	for _, n := range nodes {
		if err := s.checkFile(v, n); err != nil {
			return err
		}
		if s.database == "" {
			continue
		}
		want := http.StatusNotFound
		if v == bad {
			want = http.StatusOK
		}
		if _, err := s.get(n, hiddenSitePath, want); err != nil {
			return err
		}
	}
	return nil
}

// checkFile is checkServed without the database layer.
func (s *Site) checkFile(v version, n *harness.Node) error {
	r, err := s.get(n, "/ogc/collections/cities/items/1", http.StatusOK)
	if err != nil {
		return err
	}
	var city struct{ Properties struct{ Name version } }
	if err := r.Decode(&city); err != nil {
		return err
	}
	if city.Properties.Name != v {
		return fmt.Errorf("%s serves the %s version, want the %s one", n.ID, city.Properties.Name, v)
	}
	return nil
}

// get requests a path from a node, and expects a status code.
func (s *Site) get(n *harness.Node, path string, want int) (harness.Response, error) {
	r, err := n.Get(s.t.Context(), path)
	if err == nil && r.Code != want {
		err = fmt.Errorf("%s responds to %s with %d, want %d: %.300s", n.ID, path, r.Code, want, r.Body)
	}
	return r, err
}
