//go:build linux

package main

import (
	"database/sql"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	_ "modernc.org/sqlite" // the driver "sqlite"

	"github.com/honua-io/honua-gitops/test/compat/data"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// watched starts a cluster of one node that uses the features of format 6: findings about database rows, a policy that a
// rollback has retained, and the history of rollbacks. Its applied settings differ from the node's file.
func watched(t testing.TB) *harness.Cluster {
	c := harness.Start(t, harness.Options{
		Nodes: 1, Host: data.Host(data.Watched), Environments: []string{development, production},
		PollSeconds: hourly, Unready: true,
		Policies: map[string]harness.Section{
			production: {"RequiresApproval": true, "ApprovalTimeout": late, "MinimumApprovers": 1},
		},
		Adjust: func(_ *harness.Node, settings harness.Section) {
			settings["Registry"].(harness.Section)["DataCheckInterval"] = "00:00:01"
		},
	})
	c.AwaitServed(development, c.Repo.Commits()[0])

	execute(t, c, townTables)
	c.Repo.Write("environments/production/layers/town.yaml", townLayers)
	c.Repo.Write("environments/production/metadata.json", `{"include":["layers/*.yaml"],"services":[]}`)
	deploy := func(message string) {
		changed := c.Repo.Commit(message)
		c.CLI("environment", "sync", production).Expect(t, 0)
		approve(t, c, changed)
		c.AwaitSettled(production)
	}
	deploy("Publish the town's tables")
	c.Repo.Write(".gitops/deployment-policy.yaml", "environments:\n  production: {minimumApprovers: 2}\n")
	deploy("Require two approvers")
	c.CLI("deployment", "rollback", "-e", production, "--approver", "operator", "--reason", "a test").Expect(t, 0)
	c.AwaitSettled(production)

	// The failed check shows that the baselines have been recorded.
	execute(t, c, "UPDATE wells SET name = NULL")
	awaitFindings(t, c, 1)
	execute(t, c, "DELETE FROM hydrants; ALTER TABLE homes ADD phone TEXT")
	awaitFindings(t, c, 3)

	applyShorterPollInterval(t, c)
	return c
}

// applyShorterPollInterval halves the interval in the cluster's settings, and leaves the node's file as it is.
func applyShorterPollInterval(t testing.TB, c *harness.Cluster) {
	settings, err := os.ReadFile(c.Nodes[0].SettingsFile())
	must(t, err)
	applied := filepath.Join(t.TempDir(), "settings.json")
	must(t, write(applied, strings.Replace(string(settings), fmt.Sprint(hourly), fmt.Sprint(hourly/2), 1)))
	c.CLI("settings", "apply", applied, "--reason", "poll more often", "--exit-code").Expect(t, 2)
}

// townTables has one point in each table, as WKB.
const townTables = `
CREATE TABLE hydrants (id INTEGER PRIMARY KEY, name TEXT, geom BLOB);
CREATE TABLE homes (id INTEGER PRIMARY KEY, name TEXT, geom BLOB);
CREATE TABLE wells (id INTEGER PRIMARY KEY, name TEXT, geom BLOB);
INSERT INTO hydrants VALUES (1, 'first', x'0101000000000000000000F03F0000000000000040');
INSERT INTO homes SELECT * FROM hydrants;
INSERT INTO wells SELECT * FROM hydrants`

const townLayers = `datasources:
  - { id: town, type: SQLite, connectionString: "Data Source=town.db" }
services:
  - id: data
    layers:
      - { id: hydrants, title: Hydrants, datasource: town, table: hydrants, geometryColumn: geom, geometryType: Point, srid: 4326 }
      - { id: homes, title: Homes, datasource: town, table: homes, geometryColumn: geom, geometryType: Point, srid: 4326 }
      - { id: wells, title: Wells, datasource: town, table: wells, geometryColumn: geom, geometryType: Point, srid: 4326,
          checks: [{ every: "name IS NOT NULL" }] }
`

// execute runs statements in the town's database.
func execute(t testing.TB, c *harness.Cluster, statements string) {
	t.Helper()
	db, err := sql.Open("sqlite", filepath.Join(c.DataDirectory(), "town.db")+"?_pragma=busy_timeout(10000)")
	must(t, err)
	defer db.Close()
	_, err = db.ExecContext(t.Context(), statements)
	must(t, err)
}

func awaitFindings(t testing.TB, c *harness.Cluster, count int) {
	t.Helper()
	harness.Eventually(t, harness.DeployWithin, func() error {
		e, err := c.Environment(production)
		if err == nil && len(e.GetRowFindings()) != count {
			err = fmt.Errorf("want %d findings, got %v", count, e.GetRowFindings())
		}
		return err
	})
}
