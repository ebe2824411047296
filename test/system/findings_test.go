//go:build system

package system

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

const (
	townSchema = citySchema + `
CREATE TABLE hydrants (LIKE cities INCLUDING ALL); INSERT INTO hydrants TABLE cities;
CREATE TABLE homes (LIKE cities INCLUDING ALL); INSERT INTO homes TABLE cities;
GRANT SELECT ON hydrants, homes TO honua`
	townMetadata = `{"services": [{"id": "town", "title": "Town", "layers": [
 {"id": "cities", "title": "C", "datasource": "db", "table": "cities", "geometryColumn": "geom", "geometryType": "Point", "srid": 4326,
  "checks": [
   {"count": {"max": 2}, "severity": "warning"}, {"count": {"max": 3}, "severity": "warning"},
   {"count": {"max": 4}, "severity": "warning"}, {"count": {"max": 5}, "severity": "warning"},
   {"count": {"max": 6}, "severity": "warning"}, {"count": {"max": 7}, "severity": "warning"}]},
 {"id": "homes", "title": "H", "datasource": "db", "table": "homes", "geometryColumn": "geom", "geometryType": "Point", "srid": 4326},
 {"id": "hydrants", "title": "H", "datasource": "db", "table": "hydrants", "geometryColumn": "geom", "geometryType": "Point", "srid": 4326}]}]}`
)

// watchedTown is a cluster with three database layers.
type watchedTown struct {
	*harness.Cluster

	t      *testing.T
	server *postgres.Server
	// findings are those that must be open, as layer and code.
	findings []string
}

func (w *watchedTown) sql(statement string) {
	w.t.Helper()
	must(w.t, w.server.Run(w.t.Context(), "postgres", statement))
}

func (w *watchedTown) commitPoolSize(size int) string {
	w.t.Helper()
	connection := fmt.Sprintf("%s;Maximum Pool Size=%d", w.server.Net("honua", "${DB_PASSWORD}", "postgres"), size)
	w.Repo.Write("environments/development/metadata.json", townMetadata)
	w.Repo.Write("environments/development/datasources.json",
		`{"datasources": [{"id": "db", "type": "PostgreSQL", "connectionString": "`+connection+`"}]}`)
	return w.Repo.Commit("Set the pool size")
}

func (w *watchedTown) awaitDeployed(commit string) {
	w.t.Helper()
	w.AwaitServed(development, commit)
	w.AwaitSettled(development)
}

func (w *watchedTown) awaitFindings(step string) {
	w.t.Helper()
	slices.Sort(w.findings)
	harness.Eventually(w.t, harness.DeployWithin, func() error {
		e, err := w.Environment(development)
		var open []string
		for _, f := range e.GetRowFindings() {
			open = append(open, f.GetLayer()+" "+f.GetCode())
		}
		slices.Sort(open)
		if err != nil || !slices.Equal(open, w.findings) {
			return fmt.Errorf("%s: the findings are %q, want %q (%v)", step, open, w.findings, err)
		}
		return nil
	})
}

// wantFindingsKept adds a city, which fails one more check. That finding shows that the leader has visited all layers.
func (w *watchedTown) wantFindingsKept(step string) {
	w.t.Helper()
	w.sql("INSERT INTO cities (geom) VALUES ('SRID=4326;POINT(1 2)')")
	w.findings = append(w.findings, "cities check_failed")
	w.awaitFindings(step)
}

// wantHydrantsRefused checks that no request shows the rows that row-level security hid.
func (w *watchedTown) wantHydrantsRefused(nodes ...*harness.Node) {
	w.t.Helper()
	for _, n := range nodes {
		if r, err := n.Get(w.t.Context(), "/ogc/collections/hydrants/items"); err != nil || r.Code != http.StatusServiceUnavailable {
			w.t.Errorf("without row-level security, %s responds with %d: %s (%v)", n.ID, r.Code, r.Body, err)
		}
	}
}

// The node that restarts has no leader, and has never seen the table with its earlier key.
func TestKeyAndRowSecurityAreRememberedByTheCluster(t *testing.T) {
	w := &watchedTown{t: t, server: postgres.ForTest(t)}
	w.sql(townSchema + "; ALTER TABLE hydrants ENABLE ROW LEVEL SECURITY; CREATE POLICY paris ON hydrants USING (name = 'Paris')")
	t.Setenv("DB_PASSWORD", readerPassword)
	w.Cluster = harness.Start(t, harness.Options{Idle: true, Adjust: func(_ *harness.Node, settings harness.Section) {
		settings["Registry"].(harness.Section)["DataCheckInterval"] = "00:00:01"
	}})
	first := w.commitPoolSize(4)
	for _, n := range w.Nodes {
		n.Start()
	}
	w.awaitDeployed(first)
	w.wantFindingsKept("the baselines")
	w.sql("ALTER TABLE hydrants DISABLE ROW LEVEL SECURITY")
	w.wantHydrantsRefused(w.Nodes...)

	w.AwaitEqualStates()
	for _, n := range w.Nodes {
		n.Stop()
	}
	w.sql("ALTER TABLE homes DROP CONSTRAINT homes_pkey, ADD PRIMARY KEY (name)")
	w.Nodes[0].Start()
	harness.Eventually(t, harness.DeployWithin, func() error {
		r, err := w.Nodes[0].Get(t.Context(), "/ogc/collections/homes/items")
		if err == nil && !strings.Contains(string(r.Body), `"Feature","id":1,`) {
			err = fmt.Errorf("the ids are not those of the earlier key: %s", r.Body)
		}
		return err
	})
	w.wantHydrantsRefused(w.Nodes[0])
}
