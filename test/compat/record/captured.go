//go:build linux

package main

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/cmd/honua/view"
	"github.com/honua-io/honua-gitops/test/compat/data"
	"github.com/honua-io/honua-gitops/test/harness"
	"github.com/honua-io/honua-gitops/test/postgres"
)

const (
	// capturedTable creates a table of 40 points. Its argument is the name.
	capturedTable = `
CREATE TABLE %[1]s (id integer PRIMARY KEY, name text, geom geometry(Point, 4326));
INSERT INTO %[1]s SELECT i, '%[1]s ' || i, ST_Point(10 + i / 1000.0, 50 + i %% 7 / 100.0, 4326) FROM generate_series(1, 40) i`

	capturedSource = `datasources:
  - { id: gis, type: PostgreSQL, connectionString: "${` + data.DatabaseVariable + `}", capture: {} }
services:
  - id: data
    layers:
`
	// capturedLayer is one more line of capturedSource. Its argument is the name of the layer and of its table.
	capturedLayer = `      - { id: %[1]s, title: Places, datasource: gis, table: %[1]s, geometryColumn: geom, geometryType: Point, srid: 4326,
          properties: [{ name: name, type: string }] }
`
)

// captured starts a cluster of one node that uses the features of format 7. Each table has a capture in another state.
func captured(t testing.TB) *harness.Cluster {
	server := postgres.ForTest(t)
	c := publishCapturedTables(t, server)
	// load changes a table, and returns the capture of its new rows.
	load := func(layer, statement, state string) *view.Capture {
		must(t, server.Run(t.Context(), "postgres", statement))
		var answer struct {
			Tables []struct{ Capture *view.Capture }
		}
		c.CLI("capture", "take", layer, "-e", production, "-o", "json").Expect(t, 0).Decode(t, &answer)
		taken := answer.Tables[0].Capture
		if taken.State != state {
			t.Fatalf("%s: the capture is %s, want %s", statement, taken.State, state)
		}
		return taken
	}

	load("trees", "DELETE FROM trees WHERE id = 40", "Published")
	load("wells", "DELETE FROM wells WHERE id > 20", "AwaitingApproval")

	rejected := load("benches", "DELETE FROM benches WHERE id > 10", "AwaitingApproval")
	c.CLI("capture", "reject", rejected.ID, "--approver", "operator", "--reason", "the load was cut off").Expect(t, 0)

	load("kiosks", "UPDATE kiosks SET name = 'closed' WHERE id = 1", "Published")
	c.CLI("capture", "rollback", "kiosks", "-e", production, "--approver", "operator", "--reason", "it is open").Expect(t, 0)

	erased := load("homes", "UPDATE homes SET name = 'a private name' WHERE id = 1", "Published")
	load("homes", "DELETE FROM homes WHERE id = 1", "Published")
	c.CLI("data", "remove", erased.SHA256, "--reason", "personal data").Expect(t, 0)
	return c
}

// publishCapturedTables creates the tables, and starts a cluster whose production serves their first captures.
func publishCapturedTables(t testing.TB, server *postgres.Server) *harness.Cluster {
	must(t, server.Run(t.Context(), "postgres", "CREATE EXTENSION postgis"))
	var layers strings.Builder
	for _, name := range data.CapturedLayers() {
		must(t, server.Run(t.Context(), "postgres", fmt.Sprintf(capturedTable, name)))
		fmt.Fprintf(&layers, capturedLayer, name)
	}
	c := harness.Start(t, harness.Options{
		Nodes: 1, Host: data.Host(data.Captured), Environments: []string{development, production},
		PollSeconds: hourly, Unready: true,
		Policies: map[string]harness.Section{
			production: {"RequiresApproval": true, "ApprovalTimeout": late, "MinimumApprovers": 1},
		},
		Launch: func(_ *harness.Node, command *exec.Cmd) *exec.Cmd {
			connection := server.Net(postgres.Admin, postgres.AdminPassword, "postgres")
			command.Env = append(command.Environ(), data.DatabaseVariable+"="+connection)
			return command
		},
	})
	c.AwaitServed(development, c.Repo.Commits()[0])
	c.Repo.Write("environments/production/layers/town.yaml", capturedSource+layers.String())
	c.Repo.Write("environments/production/metadata.json", `{"include":["layers/*.yaml"],"services":[]}`)
	changed := c.Repo.Commit("Publish the town's tables")
	c.CLI("environment", "sync", production).Expect(t, 0)
	approve(t, c, changed)
	c.AwaitSettled(production)
	return c
}
