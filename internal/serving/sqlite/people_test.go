package sqlite

import (
	"database/sql"
	"log/slog"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/test/lib/condition"
)

// Tables that people make show what is stored in them, and a warning names what cannot be shown.
func TestTablesAsPeopleMakeThem(t *testing.T) {
	dir := t.TempDir()
	db, err := sql.Open("sqlite", filepath.Join(dir, "people.db"))
	if err != nil {
		t.Fatal(err)
	}
	g := &gpkg{t: t, db: db}
	g.run(`CREATE TABLE readings (id INTEGER PRIMARY KEY, level INTEGER, taken DATETIME, geom TEXT);
INSERT INTO readings VALUES (1,4,'2020-01-02T12:00:00Z','POINT(1 1)'),(2,3.7,1577966400,'POINT Z (2 2 100)'),(3,2.5,1577966400000,'POINT(3  3)'),(4,5,2458852.0,'POINT M (4 4 5)');
CREATE TABLE towns (id INTEGER PRIMARY KEY, name TEXT, geom TEXT);
INSERT INTO towns VALUES (1,'Bern','POINT(7.4 46.9)'),(2,CAST(x'5AFC72696368' AS TEXT),'POINT(8.5 47.4)');
CREATE TABLE depots (id INTEGER PRIMARY KEY, geom TEXT);
INSERT INTO depots VALUES (1,'POINT(1113194 6446275)'),(2,'POINT(1113195 6446276)');
CREATE TABLE mostly (id INTEGER PRIMARY KEY, geom TEXT);
INSERT INTO mostly VALUES (1,'POINT(1 1)'),(2,'POINT(2 2)'),(3,'POINT(1113195 6446276)')`)
	finish(t, g)
	driver, err := NewSQLite(Config{DataDirectory: dir, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	source, err := driver.Open(t.Context(), registry.Spec{ConnectionString: "people.db"})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = source.Close() }()
	for _, test := range []struct {
		table, column, message string // the message of the only finding, or empty
		warning                bool
	}{
		{"readings", "geom", "", false},
		{"readings", "GEOMETRY", `found no column "GEOMETRY" in "readings"; did you mean "geom"?`, false},
		{"towns", "geom", `property "name" has values that are not shown as they are stored, first in feature 2: it is not in UTF-8`, true},
		{"depots", "geom", "found position [1.113194e+06, 6.446275e+06] in feature 1; expected longitude and latitude", false},
		{"mostly", "geom", "in feature 3; expected longitude and latitude (1 of 3 features", true},
	} {
		layer := &model.Layer{ID: test.table, Table: test.table, GeometryColumn: test.column, GeometryType: "Point", SRID: 4326}
		all, err := source.Check(t.Context(), layer)
		var found []geo.Finding
		for _, f := range all {
			if !strings.Contains(f.Message, "names no CRS") {
				found = append(found, f)
			}
		}
		if err != nil || (len(found) > 0) != (test.message != "") || (len(found) > 0 && (!strings.Contains(found[0].Message, test.message) || found[0].Warning != test.warning)) {
			t.Errorf("%s, %s: %+v, %v", test.table, test.column, found, err)
		}
	}
	layer := &model.Layer{ID: "readings", Table: "readings", GeometryColumn: "geom", GeometryType: "Point", SRID: 4326}
	features, _ := collect(t, source, layer, geo.Query{Limit: 10, Sort: []geo.Sort{{Property: "taken"}}})
	want := []string{
		`{"type":"Feature","id":1,"geometry":{"type":"Point","coordinates":[1,1]},"properties":{"id":1,"level":4,"taken":"2020-01-02T12:00:00Z"}}`,
		`{"type":"Feature","id":2,"geometry":{"type":"Point","coordinates":[2,2,100]},"properties":{"id":2,"level":3.7,"taken":"2020-01-02T12:00:00Z"}}`,
		`{"type":"Feature","id":3,"geometry":{"type":"Point","coordinates":[3,3]},"properties":{"id":3,"level":2.5,"taken":"2020-01-02T12:00:00Z"}}`,
		`{"type":"Feature","id":4,"geometry":{"type":"Point","coordinates":[4,4]},"properties":{"id":4,"level":5,"taken":"2020-01-03T12:00:00Z"}}`,
	}
	if got := strings.Join(features, "\n"); got != strings.Join(want, "\n") {
		t.Errorf("%s", got)
	}
}

// A GeoPackage whose metres are declared as degrees is refused, in whatever system. Degrees that are declared as metres have a
// warning, because a small area near the origin looks the same.
func TestUnitsOfPositions(t *testing.T) {
	dir := t.TempDir()
	g := newGPKG(t, filepath.Join(dir, "depots.gpkg"))
	tests := []struct {
		table   string
		srid    int
		points  []orb.Point
		message string
		warning bool
	}{
		{"mercator", 4326, []orb.Point{{1113194, 6446275}}, "expected longitude and latitude (1 of 1 features", false},
		{"zone", 4258, []orb.Point{{691607, 5334760}}, "found position [691607, 5.33476e+06] in feature 1; expected longitude and latitude (1 of 1 features", false},
		{"one", 4258, []orb.Point{{9, 48}, {10, 49}, {691607, 5334760}}, "in feature 3; expected longitude and latitude (1 of 3 features", true},
		{"degrees", 25832, []orb.Point{{9, 48}, {10, 49}}, "found position [9, 48] in feature 1, and only such positions; EPSG:25832 has metres or feet", true},
		{"right", 25832, []orb.Point{{9, 48}, {691607, 5334760}}, "", false},
		{"geographic", 4258, []orb.Point{{9, 48}}, "", false},
		{"custom", 100000, []orb.Point{{9, 48}}, "", false},
		{"wrong", 100000, []orb.Point{{691607, 5334760}}, "expected longitude and latitude (1 of 1 features", false},
	}
	g.run("INSERT INTO gpkg_spatial_ref_sys VALUES ('GCS_ETRS_1989', 100000, 'ESRI', 100000, ?)",
		`GEOGCS["GCS_ETRS_1989",DATUM["D_ETRS_1989",SPHEROID["GRS_1980",6378137.0,298.257222101]],PRIMEM["Greenwich",0.0],UNIT["Degree",0.0174532925199433]]`)
	for _, test := range tests {
		g.table(test.table, "fid INTEGER PRIMARY KEY, geom BLOB", "POINT", test.srid)
		for i, point := range test.points {
			g.run("INSERT INTO "+test.table+" VALUES (?, ?)", i+1, pointBlob(point))
		}
	}
	finish(t, g)
	source := mustOpen(t, dir, "depots.gpkg")
	for _, test := range tests {
		found, err := source.Check(t.Context(), &model.Layer{Table: test.table, GeometryColumn: "geom", GeometryType: "Point", SRID: test.srid})
		found = slices.DeleteFunc(found, func(f geo.Finding) bool { return strings.Contains(f.Message, "names no CRS") })
		if err != nil || (len(found) > 0) != (test.message != "") || (len(found) > 0 && (len(found) > 1 || !strings.Contains(found[0].Message, test.message) || found[0].Warning != test.warning || found[0].Code != geo.CodeSRID)) {
			t.Errorf("%s: %+v, %v", test.table, found, err)
		}
	}
}

// A text or WKB of PostGIS can be in another system than its table. A number such as 20200102 in a column of dates is a day.
func TestValuesFromOtherPrograms(t *testing.T) {
	dir := t.TempDir()
	db, err := sql.Open("sqlite", filepath.Join(dir, "others.db"))
	if err != nil {
		t.Fatal(err)
	}
	g := &gpkg{t: t, db: db}
	g.run(`CREATE TABLE lists (id INTEGER PRIMARY KEY, numbers JSONINTEGERLIST, names JSONSTRINGLIST, geom TEXT); -- as GDAL writes them
INSERT INTO lists VALUES (1, '[ 1, 2 ]', '["a"]', 'POINT(1 1)');
CREATE TABLE visits (id INTEGER PRIMARY KEY, day DATE, geom TEXT);
INSERT INTO visits VALUES (1, '20200102', 'SRID=4326;POINT(10 50)'), (2, 1577923200, 'SRID=3857;POINT(1113194.9079327357 6446275.841017161)'),
 (3, 20201399, '0101000020110F00009F476EE86AFC3041A439D3F530975841'), (4, 17280000, 'SRID=99999;POINT(1 1)'), (5, '2020-01-02', 'SRID=x;POINT(1 1)')`)
	finish(t, g)
	driver, err := NewSQLite(Config{DataDirectory: dir, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	source, err := driver.Open(t.Context(), registry.Spec{ConnectionString: "others.db"})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = source.Close() }()
	layer := &model.Layer{ID: "visits", Table: "visits", GeometryColumn: "geom", GeometryType: "Point", SRID: 4326}
	for _, q := range []geo.Query{{Limit: 9}, {Limit: 9, BBox: &geo.BBox{MinX: 9, MinY: 49, MaxX: 11, MaxY: 51}}} {
		features, _ := collect(t, source, layer, q)
		var got []string
		for _, f := range features {
			got = append(got, regexp.MustCompile(`"day":"[^"]*"|\[[^]]*\]|null`).FindAllString(f, -1)...)
		}
		want := `[10,50] "day":"2020-01-02" [10,50] "day":"2020-01-02" [10,50] "day":"1970-08-22" null "day":"1970-07-20" null "day":"2020-01-02"`
		if strings.Join(got, " ") != want {
			t.Errorf("%+v: %s", q, got)
		}
	}
	lists := &model.Layer{ID: "lists", Table: "lists", GeometryColumn: "geom", GeometryType: "Point", SRID: 4326}
	if features, _ := collect(t, source, lists, geo.Query{Limit: 1}); len(features) != 1 || !strings.Contains(features[0], `"numbers":[ 1, 2 ],"names":["a"]`) {
		t.Errorf("%s", features)
	}
	if extent, err := source.(registry.Bounded).Extent(t.Context(), layer); err != nil || extent == nil || extent.MaxX > 11 {
		t.Errorf("%+v, %v", extent, err)
	}
}

// Empty texts are missing values where only other ones fit, and nothing warns of them. PostgreSQL's texts for booleans and R's dates
// are understood.
func TestValuesFromTables(t *testing.T) {
	g := &gpkg{t: t}
	dir := t.TempDir()
	var err error
	g.db, err = sql.Open("sqlite", filepath.Join(dir, "sheet.db"))
	if err != nil {
		t.Fatal(err)
	}
	g.run(`CREATE TABLE sheet (id INTEGER PRIMARY KEY, size INTEGER, share REAL, open BOOLEAN, day DATE, seen DATETIME, notes JSON, name TEXT, geom TEXT);
INSERT INTO sheet VALUES (1, '', ' ', '', '', '', '', '', ''), (2, 5, 0.5, 't', 18292, '2020-01-31 10:00', '[1]', 'x', 'LINEARRING (0 0, 1 0, 1 1, 0 0)'),
 (3, 6, 1, 'No', -25567, 0, '{}', 'y', 'POINT (1 1)')`)
	finish(t, g)
	driver, err := NewSQLite(Config{DataDirectory: dir, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	source, err := driver.Open(t.Context(), registry.Spec{ConnectionString: "sheet.db"})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = source.Close() }()
	layer := &model.Layer{ID: "sheet", Table: "sheet", GeometryColumn: "geom", GeometryType: "Geometry", SRID: 4326}
	findings, err := source.Check(t.Context(), layer)
	if err != nil || len(findings) != 1 || !strings.Contains(findings[0].Message, "names no CRS") {
		t.Errorf("%v, %v", findings, err)
	}
	want := []string{
		`{"type":"Feature","id":1,"geometry":null,"properties":{"id":1,"size":null,"share":null,"open":null,"day":null,"seen":null,"notes":null,"name":""}}`,
		`{"type":"Feature","id":2,"geometry":{"type":"LineString","coordinates":[[0,0],[1,0],[1,1],[0,0]]},` +
			`"properties":{"id":2,"size":5,"share":0.5,"open":true,"day":"2020-01-31","seen":"2020-01-31T10:00:00Z","notes":[1],"name":"x"}}`,
		`{"type":"Feature","id":3,"geometry":{"type":"Point","coordinates":[1,1]},` +
			`"properties":{"id":3,"size":6,"share":1,"open":false,"day":"1900-01-01","seen":"1970-01-01T00:00:00Z","notes":{},"name":"y"}}`,
	}
	if features, _ := collect(t, source, layer, geo.Query{Limit: 9}); !slices.Equal(features, want) {
		t.Errorf("%s", strings.Join(features, "\n"))
	}
	for value, id := range map[bool]string{true: `"id":2,`, false: `"id":3,`} {
		if features, _ := collect(t, source, layer, geo.Query{Limit: 9, Where: condition.Where(condition.Equal("open", value))}); len(features) != 1 || !strings.Contains(features[0], id) {
			t.Errorf("open is %t: %s", value, features)
		}
	}
}
