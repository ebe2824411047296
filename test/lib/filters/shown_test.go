package filters_test

import (
	"database/sql"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/indexed"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/internal/serving/sqlite"
	"github.com/honua-io/honua-gitops/test/lib/filters"
)

// odd has values that two programs easily compare in different ways.
const odd = `{"type":"FeatureCollection","features":[
{"type":"Feature","id":1,"geometry":{"type":"Point","coordinates":[1,1]},"properties":{"status":"active","nr":12345678901234567890,"area":1234567890123456.78,"day":"2020-01-01","seen":"2020-01-01T12:00:00Z","open":true}},
{"type":"Feature","id":2,"geometry":{"type":"Point","coordinates":[2,1]},"properties":{"status":"secret","nr":12345678901234567891,"area":1234567890123456.79,"day":"1500-01-01","seen":"2020-01-01 12:00","open":false}},
{"type":"Feature","id":3,"geometry":{"type":"Point","coordinates":[3,1]},"properties":{"status":"active","status":"secret","nr":-9223372036854775808,"area":1e300,"day":null,"seen":"2020-01-01T13:00:00.5+01:00"}},
{"type":"Feature","id":4,"geometry":{"type":"Point","coordinates":[4,1]},"properties":{"st\u0061tus":"secret","nr":9223372036854775807,"area":0.1,"open":null}},
{"type":"Feature","id":5,"geometry":null,"properties":{"status":"Secret","nr":9223372036854775808,"area":1234567890123456780e-3}},
{"type":"Feature","id":6,"geometry":null,"properties":{"status":"secret ","nr":-9223372036854775809,"area":-0.0}},
{"type":"Feature","id":7,"geometry":null,"properties":null},
{"type":"Feature","id":8,"geometry":null,"properties":{"status":"","nr":0,"area":0.30000000000000004}}]}`

// fillOdd makes a table of values of other types than its columns declare.
func fillOdd(t *testing.T, path string) {
	t.Helper()
	db, err := sql.Open("sqlite", path)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = db.Close() }()
	for _, statement := range []string{
		`CREATE TABLE odd (id INTEGER PRIMARY KEY, geom TEXT, status TEXT COLLATE NOCASE, code STRING, nr NUMERIC, level INTEGER, share REAL, day DATE, seen DATETIME, open BOOLEAN)`,
		`INSERT INTO odd VALUES (1, 'POINT(1 1)', 'active', '007', '-9223372036854775808', 3.7, 0.1, '2020-01-01', '2020-01-01T12:00:00Z', 1)`,
		`INSERT INTO odd VALUES (2, 'POINT(2 1)', 'secret', '7', -9223372036854775807, 4, 1e300, 1577836800, 1577880000, 0)`,
		`INSERT INTO odd VALUES (3, 'POINT(3 1)', x'736563726574', 'x7', '12345678901234567891', 'many', 9e999, 2458849.5, 1577880000000, 'true')`,
		`INSERT INTO odd VALUES (4, 'POINT(4 1)', 'SECRET', 7.5, 9223372036854775807, NULL, -0.0, '1500-02-28', 2458850.0, 'no')`,
		`INSERT INTO odd VALUES (5, 'POINT(5 1)', 'secret ', x'37', 9223372036854775808.0, 9007199254740993, 0.30000000000000004, NULL, '2020-01-01 12:00', NULL)`,
		`INSERT INTO odd VALUES (6, NULL, NULL, NULL, NULL, -1, NULL, '', 'soon', 2)`,
		`INSERT INTO odd VALUES (7, NULL, CAST(x'5AFC72696368' AS TEXT), 'a%_\', 0, 0, 3, '2020/01/01', 1577880000.5, 0)`,
	} {
		if _, err := db.ExecContext(t.Context(), statement); err != nil {
			t.Fatalf("%s: %v", statement, err)
		}
	}
}

// A layer's own filter hides the same features on pages and at their own addresses, whatever the file contains.
func TestFiltersHideTheSameEverywhere(t *testing.T) {
	dir := t.TempDir()
	log := slog.New(slog.DiscardHandler)
	if err := os.WriteFile(filepath.Join(dir, "odd.geojson"), []byte(odd), 0o600); err != nil {
		t.Fatal(err)
	}
	fillOdd(t, filepath.Join(dir, "odd.sqlite"))
	fromGeoJSON, err1 := indexed.New(indexed.Config{DataDirectory: dir, Logger: log})
	fromSQLite, err2 := sqlite.NewSQLite(sqlite.Config{DataDirectory: dir, Logger: log})
	if err1 != nil || err2 != nil {
		t.Fatal(err1, err2)
	}
	for file, driver := range map[string]registry.Driver{"odd.geojson": fromGeoJSON, "odd.sqlite": fromSQLite} {
		source, err := driver.Open(t.Context(), registry.Spec{ID: file, ConnectionString: file})
		if err != nil {
			t.Fatal(err)
		}
		layer := &model.Layer{ID: "odd", Table: "odd", GeometryColumn: "geom", GeometryType: "Point", SRID: 4326}
		if count := filters.CheckShown(t, file, source, layer); count < 100 {
			t.Errorf("%s: only %d filters were tried", file, count)
		}
		if err := source.Close(); err != nil {
			t.Error(err)
		}
	}
}
