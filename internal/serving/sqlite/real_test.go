package sqlite

import (
	"database/sql"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/wkb"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/test/lib/condition"
)

func finish(t *testing.T, g *gpkg) {
	t.Helper()
	if err := g.db.Close(); err != nil {
		t.Fatal(err)
	}
}

// Names of tables, columns and ids are spelled as in the file.
func TestNamesAsTheyAre(t *testing.T) {
	dir := t.TempDir()
	g := newGPKG(t, filepath.Join(dir, "x.gpkg"))
	g.table("Orte 2020 (Süd)", `fid INTEGER PRIMARY KEY, geom BLOB, "addr:street" TEXT, "2. Größe" INT, "a""b" REAL`, "POINT", 4326)
	g.run(`INSERT INTO "Orte 2020 (Süd)" VALUES (1, ?, 'x', 5, 1.5)`, pointBlob(orb.Point{1, 2}))
	finish(t, g)
	source := mustOpen(t, dir, "x.gpkg")
	layer := &model.Layer{Table: "Orte 2020 (Süd)", GeometryColumn: "geom", GeometryType: "Point", SRID: 4326, Properties: []model.Property{
		{Name: "addr:street", Type: "string"}, {Name: "2. Größe", Type: "integer"}, {Name: `a"b`, Type: "number"}}}
	findings, err := source.Check(t.Context(), layer)
	got, _ := collect(t, source, layer, geo.Query{Where: condition.Where(condition.Equal("2. Größe", int64(5)))})
	if err != nil || len(findings) != 0 || len(got) != 1 || !strings.HasSuffix(got[0], `"properties":{"addr:street":"x","2. Größe":5,"a\"b":1.5}}`) {
		t.Errorf("%v, %v, %v", findings, err, got)
	}
}

// Computed columns of views have no declared type, so their values decide.
func TestComputedColumns(t *testing.T) {
	dir := t.TempDir()
	towns(t, dir)
	db, err := sql.Open("sqlite", filepath.Join(dir, "towns.gpkg"))
	if err != nil {
		t.Fatal(err)
	}
	g := &gpkg{t: t, db: db}
	g.run(`CREATE VIEW v AS SELECT fid, geom, upper(name) AS big, population * 2 AS twice, area / 2 AS half, picture FROM towns WHERE fid < 3`)
	g.run(`INSERT INTO gpkg_contents VALUES ('v', 'features', 4326)`)
	g.run(`INSERT INTO gpkg_geometry_columns VALUES ('v', 'geom', 'POINT', 4326, 0, 0)`)
	finish(t, g)
	source := mustOpen(t, dir, "towns.gpkg")
	layer := &model.Layer{ID: "v", Table: "v", GeometryColumn: "geom", GeometryType: "Point", SRID: 4326, IDColumn: "fid"}
	got, _ := collect(t, source, layer, geo.Query{})
	if !strings.HasSuffix(got[0], `"properties":{"fid":1,"big":"PARIS","twice":4200000,"half":52.7}}`) {
		t.Error(got[0])
	}
	findings, err := source.Check(t.Context(), layer)
	if err != nil || !slices.ContainsFunc(findings, func(f geo.Finding) bool {
		return f.Code == geo.CodeHidden && f.Warning && strings.Contains(f.Message, "picture")
	}) {
		t.Errorf("%v, %v", findings, err)
	}
}

// A file in WAL mode is served while a program adds to it. It can also be opened in a read-only folder.
func TestWriteAheadLog(t *testing.T) {
	dir := t.TempDir()
	towns(t, dir)
	path := filepath.Join(dir, "towns.gpkg")
	db, err := sql.Open("sqlite", path)
	if err != nil {
		t.Fatal(err)
	}
	writer := &gpkg{t: t, db: db}
	writer.run("PRAGMA journal_mode = WAL")
	source := mustOpen(t, dir, "towns.gpkg")
	if _, page := collect(t, source, townLayer(), geo.Query{Limit: 2}); page.Matched != 4 || page.Next == nil {
		t.Errorf("%+v", page)
	}
	for i := range 5 {
		writer.run("INSERT INTO towns (fid, geom, name) VALUES (?, ?, 'new')", 10+i, pointBlob(orb.Point{1, 2}))
	}
	seen := 0
	for q := (geo.Query{Limit: 2}); ; {
		features, page := collect(t, source, townLayer(), q)
		seen += len(features)
		if page.Matched != 9 {
			t.Errorf("%+v", page)
		}
		q.From = page.Next
		if page.Next == nil {
			break
		}
	}
	if seen != 9 {
		t.Errorf("paging shows %d of 9 features", seen)
	}
	writer.run("PRAGMA wal_checkpoint(TRUNCATE)")
	finish(t, writer)
	// A dangling link at the place of the file's index has the same effect as a read-only folder, also for root.
	other := t.TempDir()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for name, log := range map[string]string{"left.gpkg": "", "edited.gpkg": "changes"} {
		if err := os.WriteFile(filepath.Join(other, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Symlink(filepath.Join(other, "nowhere", "index"), filepath.Join(other, name+"-shm")); err != nil {
			t.Fatal(err)
		}
		if log != "" {
			if err := os.WriteFile(filepath.Join(other, name+logSuffix), []byte(log), 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}
	if got, _ := collect(t, mustOpen(t, other, "left.gpkg"), townLayer(), geo.Query{}); len(got) != 9 {
		t.Errorf("%d features", len(got))
	}
	if _, err := openSource(t, other, "edited.gpkg"); err == nil || !strings.Contains(err.Error(), "close the program that edits it") {
		t.Error(err)
	}
}

// Files in national systems are served in degrees, and found by boxes in degrees, with and without an R-tree.
func TestNationalSystem(t *testing.T) {
	const definition = `PROJCS["UTM 32",GEOGCS["ETRS89",DATUM["European_Terrestrial_Reference_System_1989",SPHEROID["GRS 1980",6378137,298.257222101],AUTHORITY["EPSG","6258"]],` +
		`PRIMEM["Greenwich",0],UNIT["degree",0.0174532925199433]],PROJECTION["Transverse_Mercator"],PARAMETER["central_meridian",9],PARAMETER["scale_factor",0.9996],` +
		`PARAMETER["false_easting",500000],UNIT["metre",1]]`
	dir := t.TempDir()
	g := newGPKG(t, filepath.Join(dir, "x.gpkg"))
	g.run("INSERT INTO gpkg_spatial_ref_sys VALUES ('own', 100001, 'NONE', 100001, ?)", definition)
	// PostGIS: POINT(9.5 52.3) is POINT(534095.236 5794523.631) in EPSG:25832.
	at := orb.Point{534095.236, 5794523.631}
	for i, name := range []string{"plain", "indexed"} {
		g.table(name, "fid INTEGER PRIMARY KEY, geom BLOB", "POINT", 100001)
		g.run("INSERT INTO "+name+" VALUES (1, ?), (2, ?)", pointBlob(at), pointBlob(orb.Point{32534095, 5794523}))
		if i > 0 {
			g.rtree(name, map[int]orb.Bound{1: at.Bound(), 2: (orb.Point{32534095, 5794523}).Bound()})
		}
	}
	finish(t, g)
	source := mustOpen(t, dir, "x.gpkg")
	for _, name := range []string{"plain", "indexed"} {
		layer := &model.Layer{ID: name, Table: name, GeometryColumn: "geom", GeometryType: "Point", SRID: 100001}
		features, _ := collect(t, source, layer, geo.Query{})
		var f struct {
			Geometry struct{ Coordinates []float64 }
		}
		if err := json.Unmarshal([]byte(features[0]), &f); err != nil {
			t.Fatal(err)
		}
		if c := f.Geometry.Coordinates; c[0] < 9.4999999 || c[0] > 9.5000001 || c[1] < 52.2999999 || c[1] > 52.3000001 {
			t.Errorf("%s: %v", name, c)
		}
		if !strings.Contains(features[1], `"geometry":null`) {
			t.Errorf("%s: a place outside of the system is %s", name, features[1])
		}
		for want, b := range map[bool]*geo.BBox{true: {MinX: 9.49, MinY: 52.29, MaxX: 9.51, MaxY: 52.31}, false: {MinX: 9.6, MinY: 52.29, MaxX: 9.7, MaxY: 52.31}} {
			got, _ := collect(t, source, layer, geo.Query{BBox: b})
			if slices.ContainsFunc(got, func(f string) bool { return strings.Contains(f, `"id":1,`) }) != want {
				t.Errorf("%s, %+v: %v", name, b, got)
			}
		}
		findings, err := source.Check(t.Context(), layer)
		if err != nil || len(findings) != 1 || findings[0].Code != geo.CodeFeature || !strings.Contains(findings[0].Message, "2 (") {
			t.Errorf("%s: %v, %v", name, findings, err)
		}
	}
}

func unhex(t *testing.T, text string) []byte {
	t.Helper()
	b, err := hex.DecodeString(text)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// Tables of any SQLite database are served, whatever format their geometries have.
func TestSQLiteTables(t *testing.T) {
	dir := t.TempDir()
	db, err := sql.Open("sqlite", filepath.Join(dir, "roads.db"))
	if err != nil {
		t.Fatal(err)
	}
	g := &gpkg{t: t, db: db}
	g.run(`CREATE TABLE roads_primary (road_id INTEGER PRIMARY KEY, name TEXT, status TEXT, open INTEGER, observed_at TEXT, geom)`)
	for i, geometry := range []any{
		`{"type":"LineString","coordinates":[[1,2,9],[3,4,9]]}`, "LINESTRING(1 2,3 4)", "SRID=4326;LINESTRING(1 2,3 4)",
		lineBlob(orb.LineString{{1, 2}, {3, 4}})[40:], strings.ToUpper(hex.EncodeToString(lineBlob(orb.LineString{{1, 2}, {3, 4}})[40:])),
		// The result of GeomFromText('LINESTRING(1 2,3 4)', 4326) in SpatiaLite 5.
		unhex(t, "0001e6100000000000000000f03f0000000000000040000000000000084000000000000010407c0200000002000000000000000000f03f000000000000004000000000000008400000000000001040fe"),
		"no geometry", nil,
	} {
		g.run("INSERT INTO roads_primary VALUES (?, ?, 'planned', ?, '2024-01-02 03:04:05', ?)", i+1, fmt.Sprint("road ", i+1), i%2, geometry)
	}
	finish(t, g)
	driver, err := NewSQLite(Config{DataDirectory: dir, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	layer := &model.Layer{ID: "roads", Table: "roads_primary", GeometryColumn: "geom", GeometryType: "LineString", SRID: 4326, IDColumn: "road_id", Properties: []model.Property{
		{Name: "name", Type: "string"}, {Name: "open", Type: "boolean"}, {Name: "observed_at", Type: "datetime"}}}
	for _, connection := range []string{"Data Source=roads.db", "Data Source=" + filepath.Join(dir, "roads.db") + ";Mode=ReadOnly", "roads.db",
		"Data Source=/data/roads.db", `Data Source=C:\data\roads.db`} {
		source, err := driver.Open(t.Context(), registry.Spec{ConnectionString: connection})
		if err != nil {
			t.Fatalf("%s: %v", connection, err)
		}
		features, page := collect(t, source, layer, geo.Query{BBox: &geo.BBox{MaxX: 5, MaxY: 5}})
		if page.Matched != 8 || !strings.Contains(features[0], `[[1,2,9],[3,4,9]]`) || !strings.HasSuffix(features[1], `"properties":{"name":"road 2","open":true,"observed_at":"2024-01-02T03:04:05Z"}}`) {
			t.Errorf("%+v, %v", page, features)
		}
		for _, feature := range features[1:6] {
			if !strings.Contains(feature, `{"type":"LineString","coordinates":[[1,2],[3,4]]}`) {
				t.Error(feature)
			}
		}
		findings, err := source.Check(t.Context(), layer)
		if err != nil || !slices.ContainsFunc(findings, func(f geo.Finding) bool {
			return f.Code == geo.CodeFeature && strings.Contains(f.Message, "7 (")
		}) ||
			slices.ContainsFunc(findings, func(f geo.Finding) bool { return !f.Warning }) {
			t.Errorf("%v, %v", findings, err)
		}
		if err := source.Close(); err != nil {
			t.Error(err)
		}
	}
	_, err = driver.Open(t.Context(), registry.Spec{ConnectionString: "Data Source=/etc/passwd"})
	if err == nil || !strings.Contains(err.Error(), `"passwd": it does not exist; databases are read from the data directory `+dir) {
		t.Errorf("a file outside of the data directory: %v", err)
	}
}

func FuzzParseGeometry(f *testing.F) {
	f.Add([]byte("\x00\x01\xe6\x10\x00\x00 a SpatiaLite blob that is not one \x7c\x02\xfe"))
	f.Add([]byte(`{"type":"Point","coordinates":[1]}`))
	f.Add([]byte("POINT(1 2"))
	f.Fuzz(func(_ *testing.T, b []byte) {
		(&table{srid: 4326}).meets(b, []orb.Bound{{Max: orb.Point{1, 1}}}, nil)
		_, _ = (&table{srid: 4326}).appendGeometry(nil, string(b), wkb.Options{})
	})
}
