//go:build linux && system

package data_test

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/view"
	"github.com/honua-io/honua-gitops/test/compat/data"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

// withDatabase is a recorded cluster whose database was created again.
type withDatabase struct {
	*harness.Cluster
	t        *testing.T
	database *postgres.Server
}

// upgradeWithDatabase runs SQL statements in a new database, starts a recorded cluster with it, and finishes the upgrade.
func upgradeWithDatabase(t *testing.T, name string, statements ...string) *withDatabase {
	t.Helper()
	c := &withDatabase{t: t, database: postgres.ForTest(t)}
	c.sql("CREATE EXTENSION postgis")
	for _, statement := range statements {
		c.sql(statement)
	}
	t.Setenv(data.DatabaseVariable, c.database.Net(postgres.Admin, postgres.AdminPassword, "postgres"))
	c.Cluster = data.Open(t, name)
	start(c.Cluster)
	finishUpgrade(t, c.Cluster)
	return c
}

func (c *withDatabase) sql(statement string) {
	c.t.Helper()
	if err := c.database.Run(c.t.Context(), "postgres", statement); err != nil {
		c.t.Fatal(err)
	}
}

// take captures the table of a layer, and expects an outcome.
func (c *withDatabase) take(layer, outcome string) *view.Capture {
	c.t.Helper()
	var answer struct {
		Tables []struct {
			Outcome, Message string
			Capture          *view.Capture
		}
	}
	r := c.CLI("capture", "take", layer, "-e", "production", "-o", "json")
	r.Decode(c.t, &answer)
	if len(answer.Tables) != 1 || answer.Tables[0].Outcome != outcome {
		c.t.Fatalf("capture take %s: want %s in\n%s", layer, outcome, r.Out)
	}
	return answer.Tables[0].Capture
}

// I27: a removal and a rollback of 0.7.0 hold back the next loads. The tables are as test/compat/record/captured.go left them.
func TestDecisionsOfTheSeventhReleaseHoldBackNewLoads(t *testing.T) {
	var statements []string
	for _, table := range data.CapturedLayers(data.Captured) {
		statements = append(statements, fmt.Sprintf(data.PointsTable, table, 40))
	}
	c := upgradeWithDatabase(t, data.Captured, append(statements,
		"DELETE FROM trees WHERE id = 40",
		"DELETE FROM wells WHERE id > 20",
		"DELETE FROM benches WHERE id > 10",
		"UPDATE kiosks SET name = 'closed' WHERE id = 1",
		"DELETE FROM homes WHERE id = 1",
	)...)

	c.sql("UPDATE trees SET name = 'an oak' WHERE id = 2")
	c.take("trees", "Published")

	c.sql("UPDATE homes SET name = 'a mill' WHERE id = 2")
	wantOutput(t, c.CLI("capture", "show", c.take("homes", "AwaitingApproval").ID), 0, "after_removal")

	c.sql("UPDATE kiosks SET name = 'moved' WHERE id = 2")
	c.take("kiosks", "AwaitingApproval")
}

// I29: 0.7.0 had no change limits. Its tables have them once a version is deployed after the upgrade.
func TestTableOfTheSeventhReleaseGainsChangeLimits(t *testing.T) {
	c := upgradeWithDatabase(t, data.Projected, data.PlacesTable)
	c.Repo.Write("environments/production/appsettings.json", `{"Ogc": {"DefaultLimit": 20}}`)
	deploy(t, c.Cluster, "Lengthen the pages", "reviewer")
	c.sql("INSERT INTO places SELECT id + 40, name || ' b', ST_Translate(geom, 0, 100) FROM places")
	if reasons := strings.Join(c.take("places", "AwaitingApproval").Reasons, "; "); !strings.Contains(reasons, "the limit is 20 %") {
		t.Errorf("the capture waits because of %q, want the limit", reasons)
	}
}

// 0.7.0 captured only longitudes and latitudes. The next capture adds the table's own coordinates, and moves nothing.
func TestCaptureOfTheSeventhReleaseGainsItsOwnCoordinates(t *testing.T) {
	c := upgradeWithDatabase(t, data.Projected, data.PlacesTable)
	c.CLI("capture", "take", "places", "-e", "production", "--exit-code").Expect(t, 0)
	c.take("places", "Unchanged")
	wantReleasedFeatures(t, c.Cluster, data.Projected)

	const first = "/environments/production/ogc/collections/places/items/1?crs=http://www.opengis.net/def/crs/EPSG/0/27200"
	response, err := c.Nodes[0].Get(t.Context(), first)
	if err != nil {
		t.Fatal(err)
	}
	var place struct {
		Geometry struct{ Coordinates [2]float64 }
	}
	err = response.Decode(&place)
	if at := place.Geometry.Coordinates; err != nil || math.Hypot(at[0]-2660100, at[1]-5990000) > 0.001 {
		t.Errorf("want the stored coordinates: %v %.300s", err, response.Body)
	}
}
