//go:build linux

package main

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/view"
	"github.com/honua-io/honua-gitops/test/compat/data"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

const (
	capturedSource = `datasources:
  - { id: gis, type: PostgreSQL, connectionString: "${` + data.DatabaseVariable + `}", capture: {} }
services:
  - id: data
    layers:
`
	// capturedLayer is the format string of a layer definition to append to capturedSource. Its first argument names
	// both the layer and the table. The second holds any further YAML keys.
	capturedLayer = `      - { id: %[1]s, title: Places, datasource: gis, table: %[1]s, geometryColumn: geom, geometryType: Point, srid: 4326,
          properties: [{ name: name, type: string }]%[2]s }
`
)

// captured starts a cluster of one node that uses the features of format 7. Each table has a capture in another state.
func captured(t testing.TB) *harness.Cluster {
	var tables []table
	for _, name := range data.CapturedLayers(data.Captured) {
		tables = append(tables, table{name: name, rows: 40})
	}
	c := publishTables(t, data.Captured, tables...)

	c.load("trees", "DELETE FROM trees WHERE id = 40", "Published")
	c.load("wells", "DELETE FROM wells WHERE id > 20", "AwaitingApproval")

	rejected := c.load("benches", "DELETE FROM benches WHERE id > 10", "AwaitingApproval")
	c.CLI("capture", "reject", rejected.ID, "--approver", "operator", "--reason", "the load was cut off").Expect(t, 0)

	c.load("kiosks", "UPDATE kiosks SET name = 'closed' WHERE id = 1", "Published")
	c.CLI("capture", "rollback", "kiosks", "-e", production, "--approver", "operator", "--reason", "it is open").Expect(t, 0)

	erased := c.load("homes", "UPDATE homes SET name = 'a private name' WHERE id = 1", "Published")
	c.load("homes", "DELETE FROM homes WHERE id = 1", "Published")
	c.CLI("data", "remove", erased.SHA256, "--reason", "personal data").Expect(t, 0)
	return c.Cluster
}

// projected starts a one-node cluster in the state that data.Projected describes.
func projected(t testing.TB) *harness.Cluster {
	c := startWithDatabase(t, recordingOptions(data.Projected))
	c.sql(data.PlacesTable)
	layer := strings.Replace(fmt.Sprintf(capturedLayer, "places", ""), "srid: 4326", "srid: 27200", 1)
	writeLayers(c.Cluster, production, capturedSource+layer)
	publish(t, c.Cluster, "Publish the places")
	return c.Cluster
}

// limited starts a one-node cluster that uses what was new in 0.8.0, such as change limits. The table "parcels" is
// large enough that its captures compress to different bytes with another version of the compression library. Later
// builds must still recognize that the rows are the same.
func limited(t testing.TB) *harness.Cluster {
	c := publishTables(t, data.Limited,
		table{name: "owners", rows: 40},
		table{name: "parcels", rows: 5000, keys: ", changeLimits: { removed: 100, columns: { name: 2% } }"},
	)

	c.load("owners", "UPDATE owners SET name = 'a private name' WHERE id = 17", "Published")
	c.sql("DELETE FROM owners WHERE id = 17")
	c.CLI("capture", "erase", "owners", "-e", production, "--approver", "operator", "--reason", "a request").Expect(t, 0)

	removed := c.load("parcels", "UPDATE parcels SET name = 'a private name' WHERE id = 1", "Published")
	c.load("parcels", "DELETE FROM parcels WHERE id = 1", "Published")
	c.CLI("data", "remove", removed.SHA256, "--reason", "personal data").Expect(t, 0)
	c.load("parcels", "DELETE FROM parcels WHERE id > 4950", "Published")

	// Both of the following loads are within the default change limits, but exceed the custom limits of "parcels".
	rejected := c.load("parcels", "DELETE FROM parcels WHERE id > 4800", "AwaitingApproval")
	c.CLI("capture", "reject", rejected.ID, "--approver", "operator", "--reason", "the load was cut off").Expect(t, 0)
	c.load("parcels", "UPDATE parcels SET name = 'lot ' || id WHERE id <= 300", "AwaitingApproval")
	return c.Cluster
}

// guarded starts a one-node cluster that uses the features of format 9.
func guarded(t testing.TB) *harness.Cluster {
	kiosks := table{name: "kiosks", rows: 40}
	outages := table{name: "outages", rows: 40, keys: ", changeLimits: { bounds: { min: 10, max: 60, bbox: [9, 49, 11, 51] } }"}
	c := publishTables(t, data.Guarded, kiosks, outages, table{name: "benches", rows: 40})

	rejected := c.load("benches", "DELETE FROM benches WHERE id > 10", "AwaitingApproval")
	c.CLI("capture", "reject", rejected.ID, "--approver", "operator", "--reason", "the load was cut off").Expect(t, 0)
	c.deploy("Remove the benches", kiosks, outages)

	c.load("kiosks", "DELETE FROM kiosks WHERE id = 1", "Published")
	c.CLI("capture", "rollback", "kiosks", "-e", production, "--approver", "operator", "--reason", "it is open").Expect(t, 0)

	c.load("outages", "DELETE FROM outages WHERE id > 15", "Published")
	c.load("outages", "DELETE FROM outages WHERE id > 3", "AwaitingApproval")

	c.Repo.Write("README.md", "The town's layers.\n")
	described := c.Repo.Commit("Describe the repository")
	c.CLI("environment", "sync", production).Expect(t, 0)
	c.CLI("environment", "wait", production, "--commit", described).Expect(t, 0)
	c.CLI("audit", "export", "--append", filepath.Join(c.Dir, data.AuditArchive)).Expect(t, 0)
	return c.Cluster
}

// table describes a table of points, and the layer of the same name.
type table struct {
	name string
	rows int
	// keys are further YAML keys for the layer, starting with a comma.
	keys string
}

// capturingCluster is a cluster with the database whose tables it captures.
type capturingCluster struct {
	*harness.Cluster
	t        testing.TB
	database *postgres.Server
}

// publishTables creates the tables, and starts a cluster whose production environment serves their first captures.
func publishTables(t testing.TB, name string, tables ...table) *capturingCluster {
	c := startWithDatabase(t, recordingOptions(name), tables...)
	c.deploy("Publish the town's tables", tables...)
	return c
}

// startWithDatabase creates the tables, and starts a cluster that can connect to their database.
func startWithDatabase(t testing.TB, options harness.Options, tables ...table) *capturingCluster {
	c := &capturingCluster{t: t, database: postgres.ForTest(t)}
	c.sql("CREATE EXTENSION postgis")
	for _, table := range tables {
		c.sql(fmt.Sprintf(data.PointsTable, table.name, table.rows))
	}
	options.Launch = func(_ *harness.Node, command *exec.Cmd) *exec.Cmd {
		connection := c.database.Net(postgres.Admin, postgres.AdminPassword, "postgres")
		command.Env = append(command.Environ(), data.DatabaseVariable+"="+connection)
		return command
	}
	c.Cluster = harness.Start(t, options)
	c.AwaitServed(development, c.Repo.Commits()[0])
	return c
}

// deploy commits and approves a version of production that has one layer for each table.
func (c *capturingCluster) deploy(message string, tables ...table) {
	var layers strings.Builder
	for _, table := range tables {
		fmt.Fprintf(&layers, capturedLayer, table.name, table.keys)
	}
	c.Repo.Write("environments/production/layers/town.yaml", capturedSource+layers.String())
	c.Repo.Write("environments/production/metadata.json", `{"include":["layers/*.yaml"],"services":[]}`)
	changed := c.Repo.Commit(message)
	c.CLI("environment", "sync", production).Expect(c.t, 0)
	approve(c.t, c.Cluster, changed)
	c.AwaitSettled(production)
}

func (c *capturingCluster) sql(statement string) {
	must(c.t, c.database.Run(c.t.Context(), "postgres", statement))
}

// load runs an SQL statement, captures the layer's table, and returns the new capture, which must be in the given state.
func (c *capturingCluster) load(layer, statement, state string) *view.Capture {
	c.sql(statement)
	var answer struct {
		Tables []struct{ Capture *view.Capture }
	}
	c.CLI("capture", "take", layer, "-e", production, "-o", "json").Expect(c.t, 0).Decode(c.t, &answer)
	taken := answer.Tables[0].Capture
	if taken.State != state {
		c.t.Fatalf("%s: the capture is %s, want %s", statement, taken.State, state)
	}
	return taken
}
