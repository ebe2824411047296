package filters

import (
	"database/sql"
	"encoding/binary"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/paulmach/orb/encoding/wkt"

	"github.com/honua-io/honua-gitops/internal/geo/wkb"
	"github.com/honua-io/honua-gitops/internal/serving/indexed"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/internal/serving/sqlite"
)

// Sources returns data sources with the same features in files of each kind, by
// the name of the file.
func Sources(t *testing.T, rows []Row) map[string]registry.Source {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "places.geojson"), []byte(GeoJSON(t, rows)), 0o600); err != nil {
		t.Fatal(err)
	}
	fill(t, filepath.Join(dir, "places.gpkg"), rows, 4326)
	fill(t, filepath.Join(dir, "places.sqlite"), rows, 0)
	log := slog.New(slog.DiscardHandler)
	fromGeoJSON, err1 := indexed.New(indexed.Config{DataDirectory: dir, Logger: log})
	fromGeoPackage, err2 := sqlite.New(sqlite.Config{DataDirectory: dir, Logger: log})
	fromSQLite, err3 := sqlite.NewSQLite(sqlite.Config{DataDirectory: dir, Logger: log})
	if err1 != nil || err2 != nil || err3 != nil {
		t.Fatal(err1, err2, err3)
	}
	opened := map[string]registry.Source{}
	for file, driver := range map[string]registry.Driver{"places.geojson": fromGeoJSON, "places.gpkg": fromGeoPackage, "places.sqlite": fromSQLite} {
		source, err := driver.Open(t.Context(), registry.Spec{ID: file, ConnectionString: file})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = source.Close() })
		opened[file] = source
	}
	return opened
}

// Written opens a GeoJSON file with the given content.
func Written(t *testing.T, name, content string) registry.Source {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	driver, err := indexed.New(indexed.Config{DataDirectory: dir, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	source, err := driver.Open(t.Context(), registry.Spec{ID: "places", ConnectionString: name})
	if err != nil {
		t.Fatal(err)
	}
	return source
}

// GeoPackage opens a GeoPackage with the features, whose coordinates it declares to be in a reference system.
func GeoPackage(t *testing.T, rows []Row, srid int) registry.Source {
	t.Helper()
	dir := t.TempDir()
	fill(t, filepath.Join(dir, "places.gpkg"), rows, srid)
	driver, err := sqlite.New(sqlite.Config{DataDirectory: dir, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	source, err := driver.Open(t.Context(), registry.Spec{ID: "places", ConnectionString: "places.gpkg"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = source.Close() })
	return source
}

// fill writes the features to a GeoPackage with an R-tree, or to a plain SQLite database if srid is 0.
func fill(t *testing.T, path string, rows []Row, srid int) {
	t.Helper()
	isPackage := srid > 0
	db, err := sql.Open("sqlite", path)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = db.Close() }()
	run := func(statement string, args ...any) {
		if _, err := db.ExecContext(t.Context(), statement, args...); err != nil {
			t.Fatalf("%s: %v", statement, err)
		}
	}
	run(`CREATE TABLE places (id INTEGER PRIMARY KEY, geom BLOB, name TEXT COLLATE NOCASE, "the count" INTEGER, share DOUBLE, open BOOLEAN, date DATE, seen DATETIME)`)
	if isPackage {
		run(fmt.Sprintf(`CREATE TABLE gpkg_spatial_ref_sys (srs_name TEXT, srs_id INTEGER PRIMARY KEY, organization TEXT, organization_coordsys_id INTEGER, definition TEXT);
CREATE TABLE gpkg_contents (table_name TEXT PRIMARY KEY, data_type TEXT, srs_id INTEGER);
CREATE TABLE gpkg_geometry_columns (table_name TEXT, column_name TEXT, geometry_type_name TEXT, srs_id INTEGER, z INTEGER, m INTEGER);
INSERT INTO gpkg_spatial_ref_sys VALUES ('a system', %[1]d, 'EPSG', %[1]d, '');
INSERT INTO gpkg_contents VALUES ('places', 'features', %[1]d);
INSERT INTO gpkg_geometry_columns VALUES ('places', 'geom', 'GEOMETRY', %[1]d, 0, 0);
CREATE VIRTUAL TABLE rtree_places_geom USING rtree(id, minx, maxx, miny, maxy)`, srid))
	}
	for _, r := range rows {
		var shape any
		if r.Shape != "" {
			shape = r.Shape
		}
		if r.Shape != "" && isPackage {
			geometry, err := wkt.Unmarshal(r.Shape)
			if err != nil {
				t.Fatal(err)
			}
			encoded, err := wkb.Encode(geometry)
			if err != nil {
				t.Fatal(err)
			}
			shape = append(binary.LittleEndian.AppendUint32([]byte{'G', 'P', 0, 1}, uint32(srid)), encoded...)
			box := geometry.Bound()
			run(`INSERT INTO rtree_places_geom VALUES (?, ?, ?, ?, ?)`, r.ID, box.Min[0], box.Max[0], box.Min[1], box.Max[1])
		}
		run(`INSERT INTO places VALUES (?, ?, ?, ?, ?, ?, ?, ?)`, r.ID, shape, r.Name, r.Count, r.Share, r.Open, r.Day, r.Seen)
	}
}
