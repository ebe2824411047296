package gpkg

import (
	"database/sql"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/readertest"
	"github.com/honua-io/honua-gitops/internal/model"
)

const wells = `
PRAGMA synchronous = OFF;
PRAGMA journal_mode = WAL;
CREATE TABLE gpkg_spatial_ref_sys (srs_name, srs_id, organization, organization_coordsys_id, definition);
INSERT INTO gpkg_spatial_ref_sys VALUES ('UTM', 7, 'epsg', 25832, '');
CREATE TABLE gpkg_geometry_columns (table_name, column_name, srs_id);
INSERT INTO gpkg_geometry_columns VALUES ('we"lls', 'geom', 7);
CREATE TABLE "we""lls" (fid INTEGER PRIMARY KEY, geom POINT, name TEXT(9), open BOOLEAN, seen DATE);
INSERT INTO "we""lls" VALUES (5, x'47500001070000000101000000000000000000f03f0000000000000040', '7', 1, '2030-01-02'), (9, NULL, 'b', NULL, NULL);
`

// create writes the wells, changed by some SQL.
func create(t *testing.T, dir, change string) reader.File {
	t.Helper()
	path := filepath.Join(dir, "a.gpkg")
	db, err := sql.Open("sqlite", path)
	if err != nil {
		t.Fatal(err)
	}
	_, err = db.Exec(wells + change)
	err = errors.Join(err, db.Close())
	content, readErr := os.ReadFile(path)
	if err := errors.Join(err, readErr); err != nil {
		t.Fatal(err)
	}
	file := readertest.File("a.gpkg", content)
	file.DiskPath = path
	return file
}

func TestRead(t *testing.T) {
	type o = reader.Options
	const plain = `5 Point [1,2] {"fid":5,"name":"7","open":true,"seen":"2030-01-02"}`
	const other = `INSERT INTO gpkg_geometry_columns VALUES ('other', 'geom', 7);`
	const endless = ` AS WITH RECURSIVE r(geom) AS (SELECT 1 UNION ALL SELECT 1 FROM r) SELECT * FROM r`
	for name, c := range map[string]struct {
		sql         string
		options     o
		first, says string
	}{
		"one table":         {"", o{}, plain, ""},
		"two tables":        {other, o{}, "", `error: set table (--table) to one of "we\"lls", "other"`},
		"one of two":        {other, o{Table: `WE"LLS`}, plain, ""},
		"no CRS":            {"UPDATE gpkg_geometry_columns SET srs_id = -1", o{Dialect: model.NewestDialect}, "", "error: it names no CRS; set srid"},
		"wrong table":       {"", o{Table: "x"}, "", `error: no table "x"`},
		"wrong column":      {"", o{GeometryColumn: "x"}, "", `error: not in "x"`},
		"view":              {other + "CREATE VIEW other" + endless, o{Table: "other"}, "", "error: not an ordinary table"},
		"virtual table":     {other + "CREATE VIRTUAL TABLE other USING rtree(geom, a, b)", o{Table: "other"}, "", "error: not an ordinary table"},
		"computed geometry": {other + "CREATE TABLE other (a, geom AS (zeroblob(1e9)))", o{Table: "other"}, "", "error: not an ordinary table"},
		"view of systems":   {"DROP TABLE gpkg_spatial_ref_sys; CREATE VIEW gpkg_spatial_ref_sys" + endless, o{}, "", "error: no ordinary table gpkg_spatial_ref_sys"},
		"computed column":   {`ALTER TABLE "we""lls" ADD big TEXT AS (hex(fid))`, o{}, plain, `"big" is left out`},
		"photo":             {`ALTER TABLE "we""lls" ADD photo BLOB`, o{}, plain, `"photo" is left out`},
		"damaged geometry":  {`UPDATE "we""lls" SET geom = x'4750' WHERE fid = 9`, o{}, plain, "geometry is damaged"},
		"listed types":      {"", o{Types: map[string]string{"fid": "string", "seen": "datetime"}}, `5 Point [1,2] {"fid":"5","name":"7","open":true,"seen":"2030-01-02T00:00:00Z"}`, ""},
		"code":              {`UPDATE "we""lls" SET name = '01067'`, o{Dialect: model.Dialect(5), Types: map[string]string{"name": "integer"}}, "", "error: row 1: the value"},
		"misfit":            {"", o{Types: map[string]string{"name": "integer"}}, "", `error: row 2: the value of column "name"`},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			file := create(t, dir, c.sql)
			got := readertest.Read(t, Read, reader.Input{File: file, Options: c.options})
			got.Says(c.says)
			if got.Err != nil {
				return
			}
			if len(got.IDs) != 2 || got.IDs[0]+" "+got.Geometries[0]+" "+got.Properties[0] != c.first || got.Geometries[1] != "" || got.System.EPSG != 25832 {
				t.Errorf("got %q %q %q in %v", got.IDs, got.Geometries, got.Properties, got.System)
			}
			if entries, _ := os.ReadDir(dir); len(entries) != 1 {
				t.Errorf("files beside it: %v", entries)
			}
		})
	}
}

func TestTimeWithoutAZoneIsUTCOnlyInStoredVersions(t *testing.T) {
	file := create(t, t.TempDir(), `
ALTER TABLE "we""lls" ADD local DATETIME DEFAULT '2030-06-01T19:00:00.000';
ALTER TABLE "we""lls" ADD zoned DATETIME DEFAULT '2030-06-01T19:00:00.000Z';
ALTER TABLE "we""lls" ADD kept DATETIME DEFAULT '2030-06-01T19:00:00.000';
ALTER TABLE "we""lls" ADD listed TEXT DEFAULT '2030-06-01 19:00'`)
	for dialect, zone := range map[model.Dialect]string{12: "Z", 13: ""} {
		options := reader.Options{Dialect: dialect, Types: map[string]string{"kept": "string", "listed": "datetime", "seen": "datetime"}}
		got := readertest.Read(t, Read, reader.Input{File: file, Options: options})
		want := `"local":"2030-06-01T19:00:00` + zone + `","zoned":"2030-06-01T19:00:00.000Z",` +
			`"kept":"2030-06-01T19:00:00.000","listed":"2030-06-01T19:00:00` + zone + `"}`
		if got.Err != nil || !strings.HasSuffix(got.Properties[0], want) {
			t.Errorf("dialect %d: got %q, %v", dialect, got.Properties, got.Err)
		}
	}
}
