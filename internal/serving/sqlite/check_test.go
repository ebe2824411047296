package sqlite

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

func TestCheck(t *testing.T) {
	dir := t.TempDir()
	towns(t, dir)
	g := newGPKG(t, filepath.Join(dir, "odd.gpkg"))
	g.table("mars", "fid INTEGER PRIMARY KEY, geom BLOB", "POINT", 49900)
	g.run("INSERT INTO gpkg_spatial_ref_sys VALUES ('WGS 84 (3D)', 4979, 'EPSG', 4979, 'undefined')")
	g.table("heights", "fid INTEGER PRIMARY KEY, geom BLOB", "POINT", 4979)
	g.table("keyless", "name TEXT, geom BLOB", "GEOMETRY", 4326)
	g.run("CREATE TABLE attributes (fid INTEGER PRIMARY KEY); INSERT INTO gpkg_contents VALUES ('attributes', 'attributes', 0)")
	for name, test := range map[string]struct {
		file   string
		change func(*model.Layer)
		want   string // field: part of the message
	}{
		"all is well":       {"towns.gpkg", func(l *model.Layer) { l.Properties = l.Properties[:1] }, ""},
		"text for a number": {"towns.gpkg", func(*model.Layer) {}, `properties: property "population" has values that are not shown as they are stored, first in feature 3`},
		"other case": {"towns.gpkg", func(l *model.Layer) {
			l.Table = "Towns"
			l.GeometryColumn = "GEOM"
			l.Properties = l.Properties[:1]
		}, ""},
		"with heights": {"odd.gpkg", func(l *model.Layer) {
			l.Table = "heights"
			l.Properties = nil
		}, ""},
		"missing table":     {"towns.gpkg", func(l *model.Layer) { l.Table = "town" }, `table: did you mean "towns"`},
		"table of no shape": {"odd.gpkg", func(l *model.Layer) { l.Table = "attributes" }, "table: found no table"},
		"geometry column":   {"towns.gpkg", func(l *model.Layer) { l.GeometryColumn = "shape" }, `geometryColumn: expected "shape"`},
		"geometry type":     {"towns.gpkg", func(l *model.Layer) { l.GeometryType = "Polygon" }, "geometryType: found POINT; expected Polygon"},
		"SRID":              {"towns.gpkg", func(l *model.Layer) { l.SRID = 3857 }, "srid: found 4326; expected 3857"},
		"unknown system": {"odd.gpkg", func(l *model.Layer) {
			l.Table = "mars"
			l.SRID = 49900
			l.Properties = nil
		}, "srid: cannot be converted"},
		"id column": {"towns.gpkg", func(l *model.Layer) { l.IDColumn = "gid" }, `idColumn: found no column "gid"`},
		"no key": {"odd.gpkg", func(l *model.Layer) {
			l.Table = "keyless"
			l.Properties = nil
		}, "idColumn: primary key"},
		"useless id":       {"towns.gpkg", func(l *model.Layer) { l.IDColumn = "picture" }, "idColumn: type BLOB"},
		"missing property": {"towns.gpkg", func(l *model.Layer) { l.Properties[0].Name = "nam" }, `properties[0].name: did you mean "name"`},
		"type of property": {"towns.gpkg", func(l *model.Layer) { l.Properties[1].Type = "date" }, "properties[1].type: found MEDIUMINT; expected date"},
	} {
		layer := townLayer()
		test.change(layer)
		findings, err := mustOpen(t, dir, test.file).Check(t.Context(), layer)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if test.want == "" {
			if len(findings) > 0 {
				t.Errorf("%s: %v", name, findings)
			}
			continue
		}
		field, part, _ := strings.Cut(test.want, ": ")
		if !slices.ContainsFunc(findings, func(f geo.Finding) bool { return f.Field == field && strings.Contains(f.Message, part) }) {
			t.Errorf("%s: %+v; want %s", name, findings, test.want)
		}
	}
}

// Nothing outside the data directory is read, whatever a connection string or a link names.
func TestConfinement(t *testing.T) {
	outside := t.TempDir()
	dir := t.TempDir()
	towns(t, outside)
	for from, to := range map[string]string{
		"link.gpkg": filepath.Join(outside, "towns.gpkg"), "up.gpkg": "../" + filepath.Base(outside) + "/towns.gpkg", "folder": outside,
	} {
		if err := os.Symlink(to, filepath.Join(dir, from)); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile(filepath.Join(dir, "text.gpkg"), []byte("not a database"), 0o600); err != nil {
		t.Fatal(err)
	}
	g := newGPKG(t, filepath.Join(dir, "plain.gpkg"))
	g.run("DROP TABLE gpkg_contents")
	for connection, want := range map[string]error{
		filepath.Join(outside, "towns.gpkg"): registry.ErrConnectionString, "../x.gpkg": registry.ErrConnectionString,
		"File=": registry.ErrConnectionString, "": registry.ErrConnectionString, "a\x00b": registry.ErrConnectionString,
		"link.gpkg": geo.ErrUnavailable, "up.gpkg": geo.ErrUnavailable, "folder/towns.gpkg": geo.ErrUnavailable,
		"missing.gpkg": geo.ErrUnavailable, "text.gpkg": geo.ErrUnavailable, "plain.gpkg": geo.ErrUnavailable,
		"plain.gpkg?mode=rwc": geo.ErrUnavailable,
	} {
		if _, err := openSource(t, dir, connection); !errors.Is(err, want) {
			t.Errorf("%q: %v; want %v", connection, err, want)
		}
	}
	inside := t.TempDir()
	towns(t, inside)
	if err := os.Symlink("towns.gpkg", filepath.Join(inside, "alias ?#%.gpkg")); err != nil {
		t.Fatal(err)
	}
	if got, _ := collect(t, mustOpen(t, inside, "alias ?#%.gpkg"), townLayer(), geo.Query{}); len(got) != 4 {
		t.Errorf("%d features through a link inside", len(got))
	}
}

// A file that replaces another one is served. If a file vanishes, the old one is still served, and
// the checks report it.
func TestReplacedFile(t *testing.T) {
	dir := t.TempDir()
	other := t.TempDir()
	towns(t, dir)
	source := mustOpen(t, dir, "towns.gpkg")
	g := newGPKG(t, filepath.Join(other, "towns.gpkg"))
	g.table("towns", townColumns, "POINT", 4326)
	for i := range 9 {
		g.run("INSERT INTO towns (fid, geom, name) VALUES (?, ?, 'x')", i+1, pointBlob(orb.Point{1, 2}))
	}
	if err := g.db.Close(); err != nil {
		t.Fatal(err)
	}
	before, err := source.Version(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(filepath.Join(other, "towns.gpkg"), filepath.Join(dir, "towns.gpkg")); err != nil {
		t.Fatal(err)
	}
	if findings, err := source.Check(t.Context(), townLayer()); len(findings) > 0 || err != nil {
		t.Errorf("%v, %v", findings, err)
	}
	if got, page := collect(t, source, townLayer(), geo.Query{}); len(got) != 9 || page.Matched != 9 {
		t.Errorf("%d features, %+v", len(got), page)
	}
	if after, err := source.Version(t.Context()); after == before || err != nil {
		t.Errorf("version %q stays (%v)", after, err)
	}
	if err := os.Remove(filepath.Join(dir, "towns.gpkg")); err != nil {
		t.Fatal(err)
	}
	if _, err := source.Check(t.Context(), townLayer()); !errors.Is(err, geo.ErrUnavailable) {
		t.Errorf("check of a file that is gone: %v", err)
	}
	if got, _ := collect(t, source, townLayer(), geo.Query{}); len(got) != 9 {
		t.Errorf("%d features of a file that is gone", len(got))
	}
}

// Images and archives give all files one time. Each replacement needs a new version, or cached tiles and ETags stay valid.
func TestReplacedFileWithTheSameSizeAndTime(t *testing.T) {
	dir := t.TempDir()
	place := func(name string) int64 {
		path := filepath.Join(t.TempDir(), "towns.gpkg")
		g := newGPKG(t, path)
		g.table("towns", townColumns, "POINT", 4326)
		g.run("INSERT INTO towns (fid, geom, name) VALUES (1, ?, ?)", pointBlob(orb.Point{1, 2}), name)
		closeErr := g.db.Close()
		fixed := time.Unix(1_700_000_000, 0)
		timeErr := os.Chtimes(path, fixed, fixed)
		info, statErr := os.Stat(path)
		if err := errors.Join(closeErr, timeErr, statErr, os.Rename(path, filepath.Join(dir, "towns.gpkg"))); err != nil {
			t.Fatal(err)
		}
		return info.Size()
	}
	size := place("Aa")
	source := mustOpen(t, dir, "towns.gpkg")
	versions := map[string]bool{}
	for _, name := range []string{"Aa", "Bb", "Cc"} {
		if name != "Aa" && place(name) != size {
			t.Fatal("the files differ in size")
		}
		if _, err := source.Check(t.Context(), townLayer()); err != nil {
			t.Fatal(err)
		}
		if feature, err := source.Get(t.Context(), townLayer(), "1", geo.CRS{}); err != nil || !strings.Contains(string(feature), name) {
			t.Errorf("want %s, got %s, %v", name, feature, err)
		}
		version, err := source.Version(t.Context())
		if err != nil || versions[version] {
			t.Errorf("%s has the version %q of an earlier file: %v", name, version, err)
		}
		versions[version] = true
	}
}

// An index on an expression, or on several columns, makes no ids unique.
func TestIDsThatAreNotUnique(t *testing.T) {
	s := parcels(t)
	layer := parcelLayer()
	for column, unique := range map[string]bool{"fid": true, "public": false, "key": false} {
		layer.IDColumn = column
		findings, err := s.Check(t.Context(), layer)
		if said := slices.ContainsFunc(findings, func(f geo.Finding) bool { return f.Field == "idColumn" }); err != nil || said == unique {
			t.Errorf("%s: %v, %v", column, findings, err)
		}
	}
}

// A table that changed after a deployment was checked is not read with what is left of it.
func TestTablesThatNoLongerFit(t *testing.T) {
	good := table{name: "parcels", geometry: "geom", key: "fid", columns: []column{{name: "fid", shows: "integer"}, {name: "geom"}, {name: "use", shows: "string"}}}
	for name, spoil := range map[string]func(*table, *model.Layer){
		"":                               func(*table, *model.Layer) {},
		"it is gone":                     func(t *table, _ *model.Layer) { t.name = "" },
		"its geometries are gone":        func(t *table, _ *model.Layer) { t.geometry = "" },
		"its key is gone":                func(t *table, _ *model.Layer) { t.key = "" },
		"a column is gone":               func(_ *table, l *model.Layer) { l.Properties = []model.Property{{Name: "owner", Type: "string"}} },
		"a column became something else": func(_ *table, l *model.Layer) { l.Properties = []model.Property{{Name: "use", Type: "number"}} },
	} {
		changed := good
		layer := model.Layer{Table: "parcels", Properties: []model.Property{{Name: "use", Type: "string"}}}
		spoil(&changed, &layer)
		if _, err := changed.mappingFor(&layer); errors.Is(err, geo.ErrUnavailable) != (name != "") {
			t.Errorf("%q: %v", name, err)
		}
	}
}

// For a table that a database does not have, the finding suggests one that it has.
func TestSuggestsATable(t *testing.T) {
	dir := t.TempDir()
	towns(t, dir)
	driver, err := NewSQLite(Config{DataDirectory: dir, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	source, err := driver.Open(t.Context(), registry.Spec{ConnectionString: "towns.gpkg"})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = source.Close() }()
	findings, err := source.Check(t.Context(), &model.Layer{Table: "town", GeometryColumn: "geom"})
	if err != nil || len(findings) != 1 || !strings.Contains(findings[0].Message, `did you mean "towns"?`) {
		t.Errorf("%+v, %v", findings, err)
	}
}
