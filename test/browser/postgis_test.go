//go:build system

package browser

import (
	"fmt"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

// wellTables has the wells of this year and of the next one: the first is filled up, the second dug deeper, the third moved,
// the fifth new, and the fourth the same.
const wellTables = `CREATE EXTENSION postgis;
CREATE TABLE wells (id integer PRIMARY KEY, geom geometry(Point, 4326), name text, population integer);
INSERT INTO wells VALUES (1, 'SRID=4326;POINT(7 47)', 'Dry well', 5), (2, 'SRID=4326;POINT(8 47)', 'Deep well', 60),
	(3, 'SRID=4326;POINT(9 47)', 'Old well', 7), (4, 'SRID=4326;POINT(9 48)', 'Same well', 8);
CREATE TABLE wells_next (LIKE wells INCLUDING ALL);
INSERT INTO wells_next VALUES (5, 'SRID=4326;POINT(7 48)', 'New well', 1), (4, 'SRID=4326;POINT(9 48)', 'Same well', 8),
	(3, 'SRID=4326;POINT(9 46)', 'Old well', 7), (2, 'SRID=4326;POINT(8 47)', 'Deep well', 90);`

// The tables of a database are read only after somebody asks what changes in them. Then the page has exactly the features that
// change.
func TestTablesAreComparedOnRequest(t *testing.T) {
	server := postgres.ForTest(t)
	if err := server.Run(t.Context(), "postgres", wellTables); err != nil {
		t.Fatal(err)
	}
	c := startApproved(t, 1)
	deploy := func(table string) (id, commit string) {
		c.Repo.Write("environments/production/datasources.json", fmt.Sprintf(`{"datasources":[{"id":"main","type":"PostgreSQL","connectionString":%q}]}`,
			server.Net(postgres.Admin, postgres.AdminPassword, "postgres")))
		c.Repo.Write("environments/production/metadata.json", `{"services":[{"id":"gis","title":"GIS","layers":[{"id":"wells","title":"Wells","datasource":"main","table":"`+table+`",
			"geometryColumn":"geom","geometryType":"Point","srid":4326,"properties":[{"name":"name","type":"string"},{"name":"population","type":"integer"}]}]}]}`)
		commit = c.Repo.Commit("Publish " + table)
		return waiting(t, c), commit
	}
	id, commit := deploy("wells")
	c.CLI("deployment", "approve", id).Expect(t, 0)
	c.AwaitServed("production", commit)

	id, _ = deploy("wells_next")
	p := openBrowser(t)
	p.open(address(c.Nodes[0]) + "/ui/deployments/" + id)
	p.shows("has not searched for phone numbers and email addresses: wells")
	p.shows("up to 20,000 each")
	p.shows(fmt.Sprintf("wells in main (PostgreSQL, 127.0.0.1:%d) and wells_next in main", server.Port))
	p.await("both maps, each with all wells", "['now', 'after'].every((side) => document.querySelector('#map-' + side)?.dataset.features === '4')")
	if evaluate[bool](p, "performance.getEntriesByType('resource').some((r) => r.name.includes('/changes/'))") {
		t.Error("the tables were compared before anybody asked for it")
	}
	p.press("Compare the data")
	p.await("exactly what changes", `[...document.querySelectorAll('table.changed tbody tr')].map((row) => [...row.cells].map((cell) => cell.textContent).join(' ')).join('; ') ===
		'moved Old well moved by 111 km; removed Dry well population 5; added New well population 1; changed Deep well population 60 90'`)
	p.await("these features on the map", "document.querySelector('#map-changes').dataset.features === '4'")
}

// A broken load is found from the overview, reviewed on the map, rejected, and later approved and rolled back.
func TestCaptureIsReviewedOnTheMap(t *testing.T) {
	server := postgres.ForTest(t)
	sql := func(text string) {
		t.Helper()
		if err := server.Run(t.Context(), "postgres", text); err != nil {
			t.Fatal(err)
		}
	}
	sql(wellTables)
	c := startApproved(t, 1)
	c.Repo.AddTable("production", map[string]any{
		"id": "wells", "title": "Wells", "datasource": "gis", "table": "wells", "geometryColumn": "geom", "geometryType": "Point", "srid": 4326,
		"changeLimits": map[string]any{"removed": 1},
	}, map[string]any{
		"id": "gis", "type": "PostgreSQL", "capture": map[string]any{"approval": "always"},
		"connectionString": server.Net(postgres.Admin, postgres.AdminPassword, "postgres"),
	})
	commit := c.Repo.Commit("Publish the wells")
	c.CLI("deployment", "approve", waiting(t, c)).Expect(t, 0)
	c.AwaitServed("production", commit)
	c.AwaitSettled("production")
	take := func() { c.CLI("capture", "take", "-e", "production", "--exit-code").Expect(t, 2) }

	sql("DELETE FROM wells WHERE id < 3; UPDATE wells SET name = '<b>Old</b>\u202e well', geom = ST_Point(0, 0, 4326) WHERE id = 3")
	p := openBrowser(t)
	p.open(address(c.Nodes[0]) + "/ui/")
	take()
	p.shows("2 deleted rows are still served")
	p.await("why the capture is risky", "document.querySelector('.attention .reason').innerText.startsWith('wells: ')")
	p.press("Capture of gis:wells")
	p.await("the changes on the map", "document.querySelector('#map-changes')?.dataset.features === '3'")
	p.shows("Old well\t<b>Old</b>\ufffd well")
	p.await("an unchanged well, now and after", "document.querySelector('[data-key=features]')?.textContent.split('Same well').length === 3")
	p.await("that nobody gains a column", "document.querySelector('.gain:empty') && !document.querySelector('.published')")
	p.shows("The data source asks for approval of every change.")
	p.shows("the layer loses 2 of 4 features; the limit is 1")
	p.shows(`"changeLimits": { "removed": "55%",`)
	p.shows("Without review, one load could then remove 2 of 4 features.")
	p.press("Reject")
	p.fill("Reason", "half of the load is missing")
	p.press("Reject")
	p.shows("This capture was rejected")

	take()
	p.open(address(c.Nodes[0]) + "/ui/layers/production/wells")
	p.shows("half of the load is missing")
	p.shows("Change limits: removed 1; added 20%; moved 20%; changed 20%.")
	p.shows("Dry well")
	p.press("Capture of gis:wells")
	p.shows("An earlier capture was rejected")
	p.press("Approve")
	p.press("Approve anyway")
	p.shows("This is what production serves.")
	p.press("Roll back")
	p.fill("Reason", "it was broken after all")
	p.press("Roll back")
	p.shows("This was served, and was rolled back.")
	p.press("production")
	p.shows("Captured tables")
	p.shows("gis:wells")
}
