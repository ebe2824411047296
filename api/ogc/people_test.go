//go:build system

package ogc

import (
	"database/sql"
	"encoding/json"
	"fmt"
	"html"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/postgis"
	"github.com/honua-io/honua-gitops/internal/serving/sqlite"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

// peoplesTables are tables with what people's data have: places beyond the antimeridian, long numbers, keys of other kinds,
// materialized views, and forms of WKT.
const peoplesTables = `CREATE EXTENSION postgis;
CREATE TABLE pacific (id int PRIMARY KEY, name text, geom geometry(Polygon, 4326));
INSERT INTO pacific VALUES (1, 'a zone across the antimeridian', 'SRID=4326;POLYGON((170 60,190 60,190 70,170 70,170 60))'), (2, 'near Greenwich', 'SRID=4326;POLYGON((0 0,1 0,1 1,0 0))');
CREATE TABLE zones (id int PRIMARY KEY, name text, geom geometry(Polygon, 4167));
INSERT INTO zones SELECT id, name, ST_SetSRID(geom, 4167) FROM pacific;
CREATE TABLE parcels (id int PRIMARY KEY, nr bigint, area numeric(10,2), geom geometry(Point, 4326));
INSERT INTO parcels VALUES (1, 123456789012345678, 12345678.25, 'SRID=4326;POINT(1 1)'), (2, 123456789012345679, 12345679.5, 'SRID=4326;POINT(2 2)');
CREATE MATERIALIZED VIEW stations AS SELECT g AS id, 'station ' || g AS name, ST_SetSRID(ST_MakePoint(g, g), 4326)::geometry(Point, 4326) AS geom FROM generate_series(1, 30) g;
CREATE UNIQUE INDEX ON stations (id);
CREATE TABLE mixed (id int PRIMARY KEY, name text, geom geometry);
INSERT INTO mixed VALUES (1, 'in degrees', 'SRID=4326;POINT(1 1)'), (2, 'in metres', 'SRID=3857;POINT(1113194.9079327357 6446275.841017161)'), (3, 'in another zone', ST_Transform('SRID=4326;POINT(9 48)', 25832));
CREATE TABLE people (id int PRIMARY KEY, geom geometry(Point, 4326), name text, salary int);
INSERT INTO people VALUES (1, 'SRID=4326;POINT(1 1)', 'x', 1), (2, 'SRID=4326;POINT(2 2)', 'y', 2);
CREATE ROLE clerk LOGIN PASSWORD 'not-a-secret'; GRANT SELECT (id, geom, name) ON people TO clerk`

const (
	peoplesPacific = `{"type":"FeatureCollection","features":[
{"type":"Feature","id":1,"properties":{"name":"a station in the Pacific"},"geometry":{"type":"Point","coordinates":[204,20]}},
{"type":"Feature","id":2,"properties":{"name":"a station in Fiji"},"geometry":{"type":"Point","coordinates":[178,-18]}},
{"type":"Feature","id":3,"properties":{"name":"a zone across the antimeridian"},"geometry":{"type":"Polygon","coordinates":[[[170,60],[190,60],[190,70],[170,70],[170,60]]]}}]}`
	peoplesCorners = `{"type":"FeatureCollection","features":[
{"type":"Feature","id":1,"properties":{"name":"a box whose corners were typed crosswise"},"geometry":{"type":"Polygon","coordinates":[[[10,10],[20,20],[20,10],[10,20],[10,10]]]}},
{"type":"Feature","id":2,"properties":{"name":"control"},"geometry":{"type":"Polygon","coordinates":[[[30,10],[40,10],[40,20],[30,20],[30,10]]]}}]}`
	peoplesNumbers = `{"type":"FeatureCollection","features":[
{"type":"Feature","id":1,"properties":{"number":5,"name":"a"},"geometry":{"type":"Point","coordinates":[1,2]}},
{"type":"Feature","id":2,"properties":{"number":5,"name":"b"},"geometry":{"type":"Point","coordinates":[2,2]}},
{"type":"Feature","id":3,"properties":{"number":null,"name":"c"},"geometry":{"type":"Point","coordinates":[3,2]}}]}`
	// The features have ids, and also a property of that name.
	peoplesIDs = `{"type":"FeatureCollection","features":[
{"type":"Feature","id":1,"properties":{"id":5,"name":"a"},"geometry":{"type":"Point","coordinates":[1,2]}},
{"type":"Feature","id":2,"properties":{"id":5,"name":"b"},"geometry":{"type":"Point","coordinates":[2,2]}},
{"type":"Feature","id":3,"properties":{"id":null,"name":"c"},"geometry":{"type":"Point","coordinates":[3,2]}}]}`
	// QGIS keeps heights only if the first feature has one.
	peoplesForms = `CREATE TABLE flat (id INTEGER PRIMARY KEY, name TEXT, geom TEXT);
INSERT INTO flat VALUES (1, 'control', 'POINT (1 1)'), (2, 'older GEOS', 'MULTIPOINT (4 4, 5 5)'), (3, 'by hand, two blanks', 'POINT(6  6)');
CREATE TABLE heights (id INTEGER PRIMARY KEY, name TEXT, geom TEXT);
INSERT INTO heights VALUES (1, 'a point', 'POINT Z (2 2 100)'), (2, 'another point', 'POINT Z (3 3 1.5)');
CREATE TABLE readings (id INTEGER PRIMARY KEY, name TEXT, level INTEGER, taken DATETIME, geom TEXT);
INSERT INTO readings VALUES (1, 'as declared', 4, '2020-01-02T12:00:00Z', 'POINT(1 1)'), (2, 'seconds', 3.7, 1577966400, 'POINT(2 2)'), (3, 'milliseconds', 2.5, 1577966400000, 'POINT(3 3)');
CREATE TABLE towns (id INTEGER PRIMARY KEY, name TEXT, geom TEXT);
INSERT INTO towns VALUES (1, CAST(x'5AFC72696368' AS TEXT), 'POINT(8.5 47.4)'), (2, 'Bern', 'POINT(7.4 46.9)')`
	// GDAL reads a text of SQLite as a geometry only if it is told to.
	peoplesFormsForGDAL = `<OGRVRTDataSource><OGRVRTLayer name="%s"><SrcDataSource>%s</SrcDataSource><SrcSQL>SELECT %s, geom FROM %[1]s</SrcSQL>
<LayerSRS>EPSG:4326</LayerSRS><GeometryField encoding="WKT" field="geom" reportSrcColumn="false"/></OGRVRTLayer></OGRVRTDataSource>`
)

// peoples are layers with what GDAL opens to read the same data directly.
type peoples struct {
	*clients

	model   *model.Model
	sources map[string][]string
}

func newPeoples(t *testing.T) *peoples {
	t.Helper()
	return &peoples{
		clients: &clients{T: t, bench: newBench(t, nil), home: t.TempDir()}, sources: map[string][]string{},
		model: &model.Model{Environment: "production", Settings: model.DefaultSettings(), Services: []model.Service{{ID: "gis"}}},
	}
}

func (p *peoples) add(source model.DataSource, layer model.Layer, forGDAL ...string) {
	layer.Title = layer.ID
	layer.Service = "gis"
	layer.DataSource = layer.ID
	layer.GeometryColumn = "geom"
	source.ID = layer.ID
	p.model.DataSources = append(p.model.DataSources, source)
	p.model.Services[0].Layers = append(p.model.Services[0].Layers, layer)
	p.sources[layer.ID] = forGDAL
}

// compare checks that GDAL and QGIS read the same from each layer as GDAL reads from its source.
func (p *peoples) compare() {
	p.Helper()
	p.activate("digest-people", p.model)
	folder := filepath.Join(p.directory, "copies")
	if err := os.Mkdir(folder, 0o755); err != nil {
		p.Fatal(err)
	}
	p.run(python, append([]string{"testdata/qgis_copy.py", p.server.URL + "/ogc", folder}, slices.Sorted(maps.Keys(p.sources))...)...)
	for id, source := range p.sources {
		want := p.readByGDAL(id, source...)
		for client, got := range map[string][]plainFeature{
			"GDAL": p.readByGDAL(id, "OAPIF:"+p.server.URL+"/ogc", id), "QGIS": p.readByGDAL(id, filepath.Join(folder, id+".gpkg"), id),
		} {
			if diff := gocmp.Diff(want, got, cmpopts.EquateApprox(0, 1e-9), cmpopts.EquateEmpty()); diff != "" {
				p.Errorf("%s reads %s in another way: %s", client, id, diff)
			}
		}
	}
}

func TestRoundTripOfPeoplesFiles(t *testing.T) {
	p := newPeoples(t)
	for id, file := range map[string]struct{ geometry, text string }{
		"pacific": {"Geometry", peoplesPacific}, "corners": {"Polygon", peoplesCorners}, "numbers": {"Point", peoplesNumbers}, "ids": {"Point", peoplesIDs},
	} {
		p.write(id+".geojson", file.text)
		p.add(model.DataSource{Type: "GeoJSON", ConnectionString: id + ".geojson"}, model.Layer{ID: id, GeometryType: file.geometry, SRID: 4326},
			filepath.Join(p.directory, id+".geojson"))
	}
	driver, err := sqlite.NewSQLite(sqlite.Config{DataDirectory: p.directory, Logger: p.logger})
	if err != nil {
		t.Fatal(err)
	}
	p.drivers["SQLite"] = driver
	forms := filepath.Join(p.directory, "forms.db")
	db, err := sql.Open("sqlite", forms)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := db.ExecContext(t.Context(), peoplesForms); err != nil {
		t.Fatal(err)
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	for table, columns := range map[string]string{
		"flat": "name", "heights": "name", "towns": "name",
		// SQLite keeps other values than a column declares, which GDAL reads only if they are converted.
		"readings": `name, CAST(level AS REAL) AS level, CASE typeof(taken) WHEN 'text' THEN taken
			ELSE strftime('%Y-%m-%dT%H:%M:%SZ', taken / iif(taken > 1e11, 1000, 1), 'unixepoch') END AS taken`,
	} {
		p.write(table+".vrt", fmt.Sprintf(peoplesFormsForGDAL, table, forms, html.EscapeString(columns)))
		p.add(model.DataSource{Type: "SQLite", ConnectionString: "forms.db"}, model.Layer{ID: table, Table: table, GeometryType: "Geometry", SRID: 4326},
			filepath.Join(p.directory, table+".vrt"), table)
	}
	p.compare()
}

func TestRoundTripOfPeoplesTables(t *testing.T) {
	server := postgres.ForTest(t)
	if err := server.Run(t.Context(), "postgres", peoplesTables); err != nil {
		t.Fatal(err)
	}
	p := newPeoples(t)
	driver, err := postgis.New(postgis.Config{Logger: p.logger})
	if err != nil {
		t.Fatal(err)
	}
	p.drivers["PostgreSQL"] = driver
	defer p.registry.Swap("production", nil) // closes the connections
	forGDAL := fmt.Sprintf("PG:host=127.0.0.1 port=%d user=%s password=%s dbname=postgres", server.Port, postgres.Admin, postgres.AdminPassword)
	for _, one := range []struct {
		table, geometry string
		srid            int
		user            string
		forGDAL         []string
	}{
		{"pacific", "Polygon", 4326, postgres.Admin, []string{"pacific"}},
		{"zones", "Polygon", 4167, postgres.Admin, []string{"zones"}},
		{"parcels", "Point", 4326, postgres.Admin, []string{"parcels"}},
		{"stations", "Point", 4326, postgres.Admin, []string{"stations"}},
		// GDAL does not convert each row from its own system, and wants to read all columns.
		{"mixed", "Point", 4326, postgres.Admin, []string{"-sql", "SELECT name, ST_Transform(geom, 4326)::geometry(Point, 4326) AS geom FROM mixed"}},
		{"people", "Point", 4326, "clerk", []string{"-sql", "SELECT name, geom FROM people"}},
	} {
		p.add(model.DataSource{Type: "PostgreSQL", ConnectionString: server.URL(one.user, postgres.AdminPassword, "postgres")},
			model.Layer{ID: one.table, Table: one.table, IDColumn: "id", GeometryType: one.geometry, SRID: one.srid}, append([]string{forGDAL}, one.forGDAL...)...)
	}
	p.compare()
}

// readByGDAL returns the features that GDAL finds in a source.
func (c *clients) readByGDAL(name string, source ...string) []plainFeature {
	c.Helper()
	out := c.run("ogr2ogr", append([]string{"-f", "GeoJSON", "-lco", "COORDINATE_PRECISION=9", "-nln", name, "/vsistdout/"}, source...)...)
	var read struct{ Features []plainFeature }
	if err := json.Unmarshal(out, &read); err != nil {
		c.Fatalf("%s: %v: %s", source, err, out)
	}
	digits := regexp.MustCompile(`"nr": ?"?(\d+)`).FindAllSubmatch(out, -1)
	for i := range read.Features {
		delete(read.Features[i].Properties, "id") // GDAL shows the key of some sources as a column, too
		delete(read.Features[i].Properties, "fid")
		if taken, isText := read.Features[i].Properties["taken"].(string); isText { // Debian's QGIS leaves out the zone
			read.Features[i].Properties["taken"] = strings.TrimSuffix(taken, "Z")
		}
		if len(digits) > 0 { // from a schema, GDAL makes texts of such long numbers
			read.Features[i].Properties["nr"] = string(digits[i][1])
		}
	}
	return read.Features
}
