//go:build system

package captures

import (
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/pages"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// permits has periods that are closed, open on either side, and unknown. entered would be the time column by default.
const permits = `
CREATE TABLE permits (id integer PRIMARY KEY, entered timestamptz, issued date, expires timestamptz, geom geometry(Point, 4326));
INSERT INTO permits SELECT i, '2000-01-01Z', CASE WHEN i % 7 > 0 THEN DATE '2024-01-01' + i END,
  CASE WHEN i % 5 > 0 THEN TIMESTAMPTZ '2024-01-03Z' + i * INTERVAL '30 hours' END, ST_Point(9 + i / 100.0, 50 + i % 9 / 100.0, 4326)
FROM generate_series(1, 60) i;
CREATE INDEX ON permits USING gist (geom); ANALYZE permits`

// Files, captures and live tables select the rows that SQL selects, by time and in an additional CRS.
func TestDescribedLayersAgreeWithSQL(t *testing.T) {
	t.Parallel()
	m := newScenario(t, harness.Options{Nodes: 1})
	m.SQL(permits)
	m.sources(`"gis"`, `{}`, `"direct"`, `null`)
	runProgram(t, "ogr2ogr", filepath.Join(m.Repo.Dir, "permits.gpkg"), m.OGRConnection(), "permits")
	m.Repo.Write("environments/common/layers/export.yaml", "datasources: [{id: export, type: GeoPackage, path: /permits.gpkg}]")
	m.Repo.Write("environments/production/metadata.json", `{"include": ["layers/*.yaml"], "services": [],
"catalog": {"language": "de", "contact": {"email": "geo@example.org"}, "links": [{"rel": "about", "href": "https://example.org"}]}}`)
	const described = `idColumn: id, crs: [4258, 25832], translations: {fr: {title: Permis}}, links: [{rel: tag, href: "https://example.org"}],
        properties: [{name: entered, type: datetime}, {name: issued, type: date, description: Entscheid}, {name: expires, type: datetime}], `
	sources := map[string]string{"file": "export:permits", "captured": "gis:permits", "live": "direct:permits"}
	for id, from := range sources {
		m.Define(id, from, described+"time: {start: issued, end: expires}")
		m.Define(id+"-day", from, described+"time: {column: issued}")
	}
	m.Start()

	db, err := pgx.Connect(t.Context(), m.Database.URL(postgres.Admin, postgres.AdminPassword, "postgres")+"&timezone=UTC")
	m.Must(err)
	defer func() { _ = db.Close(t.Context()) }()
	compare := func(layer, query, condition string) {
		t.Helper()
		rows, err := db.Query(t.Context(), "SELECT id FROM permits WHERE "+condition+" ORDER BY id")
		m.Must(err)
		want, err := pgx.CollectRows(rows, pgx.RowTo[int])
		m.Must(err)
		if got := m.featureIDs(layer, query); !slices.Equal(got, want) || len(want) == 0 || len(want) == 60 {
			t.Errorf("%s?%s: got %v, want %v", layer, query, got, want)
		}
	}
	const utm = "http://www.opengis.net/def/crs/EPSG/0/25832"
	for id := range sources {
		for datetime, asked := range map[string]string{
			"2024-01-20":                                "[2024-01-20, 2024-01-21)",
			"2024-01-18T00:00:00Z":                      "[2024-01-18, 2024-01-18]", // the last instant of feature 12
			"2024-01-18T00:00:01Z":                      "[2024-01-18 00:00:01, 2024-01-18 00:00:01]",
			"2024-01-21T00:30:00+02:00":                 "[2024-01-20 22:30, 2024-01-20 22:30]",
			"2024-01-10/2024-02-01":                     "[2024-01-10, 2024-02-02)",
			"2024-01-10T12:00:00Z/2024-01-12T00:00:00Z": "[2024-01-10 12:00, 2024-01-12]",
			"../2024-01-15":                             "(, 2024-01-16)",
			"2024-02-15T06:00:00Z/..":                   "[2024-02-15 06:00,)",
		} {
			query := "datetime=" + url.QueryEscape(datetime)
			compare(id, query, "tstzrange(issued, expires, '[]') && '"+asked+"'")
			compare(id+"-day", query, "tstzrange(issued, issued + 1) && '"+asked+"'")
		}
		compare(id, "bbox=505000,5540000,520000,5545000&bbox-crs="+utm, "ST_Intersects(ST_Transform(geom, 25832), ST_MakeEnvelope(505000, 5540000, 520000, 5545000, 25832))")
		compare(id, "bbox=50.015,9.105,50.065,9.305&bbox-crs=http://www.opengis.net/def/crs/EPSG/0/4258", "ST_Intersects(geom, ST_MakeEnvelope(9.105, 50.015, 9.305, 50.065, 4326))")
		m.awaitBody("/ogc/collections/"+id+"-day", `"interval":[["2024-01-02T00:00:00Z","2024-03-01T23:59:59.999999Z"]]`)
		m.awaitBody("/ogc/collections/"+id+"/schema", `"description":"Entscheid"`)
		m.awaitBody("/ogc/collections/"+id+"/items/1?crs="+utm, "[500716.")
	}

	api := "http://" + m.Nodes[0].HTTP + "/ogc"
	copies := t.TempDir()
	runProgram(t, "/usr/bin/python3", "../../../api/ogc/testdata/qgis_copy.py", api, copies, "file", "captured", "live")
	for id := range sources {
		for _, dataset := range []string{"OAPIF:" + api, filepath.Join(copies, id+".gpkg")} {
			if out := runProgram(t, "ogrinfo", dataset, id); strings.Count(out, "POINT (") != 60 || !strings.Contains(out, "POINT (9.6 50.06)") {
				t.Errorf("%s of %s:\n%.2000s", id, dataset, out)
			}
		}
	}
}

func runProgram(t *testing.T, program string, args ...string) string {
	t.Helper()
	command := exec.CommandContext(t.Context(), program, args...)
	command.Env = append(os.Environ(), "QT_QPA_PLATFORM=offscreen", "HOME="+t.TempDir())
	out, err := command.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", program, err, out)
	}
	return string(out)
}

// featureIDs returns the sorted ids of the features that a query selects.
func (m *scenario) featureIDs(layer, query string) (ids []int) {
	m.T.Helper()
	r, err := m.Nodes[0].Get(m.T.Context(), "/ogc/collections/"+layer+"/items?limit=100&"+query)
	m.Must(err)
	var page struct{ Features []struct{ ID int } }
	m.Must(r.Decode(&page))
	for _, f := range page.Features {
		ids = append(ids, f.ID)
	}
	slices.Sort(ids)
	return ids
}

func (m *scenario) awaitBody(path, want string) {
	m.T.Helper()
	wait.Until(m.T, path+" has "+want, func() bool {
		r, err := m.Nodes[0].Get(m.T.Context(), path)
		return err == nil && strings.Contains(string(r.Body), want)
	})
}

func TestLayerAddTakesCommentsAndSkipsUnusableTables(t *testing.T) {
	t.Parallel()
	m := newScenario(t, harness.Options{Nodes: 1})
	m.SQL(`CALL fill('aux', 3); CALL fill('wells', 3);
COMMENT ON TABLE wells IS E'Wells: "all"\nof them'; COMMENT ON COLUMN wells.status IS 'Open, or {closed}'; COMMENT ON COLUMN wells.geom IS 'unpublished'`)
	shell := pages.Shell{Dir: m.Repo.Dir, Env: []string{"PATH=" + harness.Programs(t) + ":" + os.Getenv("PATH")}}
	add := func(table string) (string, error) {
		return shell.Run(t, fmt.Sprintf("honua layer add -e production --datasource gis --table '%s'", table))
	}
	if out, err := add("aux"); err == nil {
		t.Errorf("a named table is not skipped:\n%s", out)
	}
	out, err := add("public.*")
	for _, want := range []string{"Added wells", "comments on the table and on status are published", "Skipped public.aux", "--id"} {
		if err != nil || !strings.Contains(out, want) {
			t.Fatalf("%v; want %q in\n%s", err, want, out)
		}
	}
	m.SQL("ALTER TABLE wells ADD depth integer, DROP owner; COMMENT ON COLUMN wells.depth IS 'internal'")
	if out, err := shell.Run(t, "honua layer add -e production --update wells --column depth && cat environments/production/layers/wells.yaml"); err != nil || strings.Contains(out, "internal") {
		t.Fatalf("an update takes no comments: %v\n%s", err, out)
	}
	m.Start()
	m.awaitBody("/ogc/collections/wells", `"description":"Wells: \"all\"\nof them"`)
	m.awaitBody("/ogc/collections/wells/schema", `"description":"Open, or {closed}"`)
}
