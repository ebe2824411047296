package main

import (
	"database/sql"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
)

// SQLite opens files by URI, which differs between operating systems. So do separators, and when files can be deleted.
func TestAGeoPackageIsAddedByItsNativePath(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "GIS data")
	temporary := t.TempDir()
	t.Setenv("TMPDIR", temporary)
	t.Setenv("TMP", temporary)
	if got := honua(t, "init", dir); got.code != cli.ExitDone {
		t.Fatal(got.err)
	}
	file := filepath.Join(dir, "environments", "common", "data", "wells.gpkg")
	db, err := sql.Open("sqlite", file)
	if err != nil {
		t.Fatal(err)
	}
	_, err = db.ExecContext(t.Context(), `PRAGMA application_id = 0x47504B47;
		CREATE TABLE gpkg_spatial_ref_sys (srs_name, srs_id, organization, organization_coordsys_id, definition);
		INSERT INTO gpkg_spatial_ref_sys VALUES ('WGS 84', 4326, 'EPSG', 4326, 'undefined');
		CREATE TABLE gpkg_contents (table_name, data_type, identifier, description, srs_id);
		INSERT INTO gpkg_contents VALUES ('wells', 'features', 'wells', '', 4326);
		CREATE TABLE gpkg_geometry_columns (table_name, column_name, geometry_type_name, srs_id, z, m);
		INSERT INTO gpkg_geometry_columns VALUES ('wells', 'geom', 'POINT', 4326, 0, 0);
		CREATE TABLE wells (fid INTEGER PRIMARY KEY, geom POINT, name TEXT);
		INSERT INTO wells VALUES (1, x'47500001E6100000010100000000000000000020400000000000804740', 'Old well');`)
	if closeErr := db.Close(); err != nil || closeErr != nil {
		t.Fatal(err, closeErr)
	}
	if got := honua(t, "layer", "add", file, "--dir", dir); got.code != cli.ExitDone {
		t.Fatal(got.err)
	}
	if got := honua(t, "validate", dir, "-e", "development"); got.code != cli.ExitDone {
		t.Error(got.out, got.err)
	}
	if got := honua(t, "plan", dir, "-e", "development"); !strings.Contains(got.out, "1 added") {
		t.Error(got.out, got.err)
	}
	if left, err := os.ReadDir(temporary); err != nil || len(left) > 0 {
		t.Errorf("temporary files are left: %v, %v", left, err)
	}
}
