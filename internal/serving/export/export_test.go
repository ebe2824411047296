package export

import (
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/honua-io/honua-gitops/internal/geo/wkb"
	"github.com/honua-io/honua-gitops/internal/model"
)

func TestWKT(t *testing.T) {
	for text, want := range map[string]string{
		`{"type":"Point","coordinates":[1.50,-2e-7]}`:                                                                                         "POINT (1.50 -2e-7)",
		`{"type":"Point","coordinates":[1,2,3]}`:                                                                                              "POINT Z (1 2 3)",
		`{"type":"LineString","coordinates":[[1,2],[3,4]]}`:                                                                                   "LINESTRING (1 2,3 4)",
		`{"type":"Polygon","coordinates":[[[0,0],[9,0],[9,9],[0,0]],[[1,1],[2,1],[2,2],[1,1]]]}`:                                              "POLYGON ((0 0,9 0,9 9,0 0),(1 1,2 1,2 2,1 1))",
		`{"type":"MultiPoint","coordinates":[[1,2,9],[3,4,9]]}`:                                                                               "MULTIPOINT Z ((1 2 9),(3 4 9))",
		`{"type":"MultiLineString","coordinates":[[[1,2],[3,4]],[[5,6],[7,8]]]}`:                                                              "MULTILINESTRING ((1 2,3 4),(5 6,7 8))",
		`{"type":"MultiPolygon","coordinates":[[[[0,0],[9,0],[9,9],[0,0]]],[[[0,0],[1,0],[1,1],[0,0]]]]}`:                                     "MULTIPOLYGON (((0 0,9 0,9 9,0 0)),((0 0,1 0,1 1,0 0)))",
		`{"type":"LineString","coordinates":[]}`:                                                                                              "LINESTRING EMPTY",
		`{"type":"GeometryCollection","geometries":[{"type":"Point","coordinates":[1,2]},{"type":"LineString","coordinates":[[1,2],[3,4]]}]}`: "GEOMETRYCOLLECTION (POINT (1 2),LINESTRING (1 2,3 4))",
	} {
		if got := string(appendWKT(nil, wkb.ObjectOf([]byte(text)))); got != want {
			t.Errorf("%s: %s", text, got)
		}
	}
}

func layer() Layer {
	return Layer{Name: "town halls", GeometryType: "Point", Properties: []model.Property{
		{Name: "name", Type: "string"}, {Name: "Name", Type: "integer"}, {Name: "share", Type: "number"}, {Name: "open", Type: "boolean"},
		{Name: "at", Type: "datetime"}, {Name: "extra", Type: "json"}, {Name: "geom", Type: "date"},
	}}
}

const (
	full = `{"type":"Feature","id":%s,"geometry":{"type":"Point","coordinates":[7.5,51.25]},"properties":` +
		`{"name":"007, \"Süd\"\n","Name":9007199254740993,"share":0.1,"open":true,"at":"2020-01-02T03:04:05+01:00","extra":{"a":[1]},"geom":"2020-01-02"}}`
	bare = `{"type":"Feature","id":%s,"geometry":null,"properties":{"name":%q,"share":null}}`
)

func TestCSV(t *testing.T) {
	var out strings.Builder
	c, err := NewCSV(&out, layer(), false)
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{fmt.Sprintf(full, `"a"`), fmt.Sprintf(bare, "2", ""), fmt.Sprintf(bare, "3", "=1+1"), fmt.Sprintf(bare, "4", "-12.5"),
		fmt.Sprintf(bare, "5", "+49 30 1"), fmt.Sprintf(bare, "6", "@x"), fmt.Sprintf(bare, "7", "-")} {
		if err := c.Add(t.Context(), []byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	want := `id,name,Name,share,open,at,extra,geom,longitude,latitude,WKT
"a","007, ""Süd""
",9007199254740993,0.1,true,"2020-01-02T03:04:05+01:00","{""a"":[1]}","2020-01-02",7.5,51.25,"POINT (7.5 51.25)"
2,"",,,,,,,,,
3,"'=1+1",,,,,,,,,
4,"-12.5",,,,,,,,,
5,"'+49 30 1",,,,,,,,,
6,"'@x",,,,,,,,,
7,"-",,,,,,,,,
`
	if diff := cmp.Diff(want, out.String()); diff != "" {
		t.Error(diff)
	}
}

func TestCSVOfFeaturesInAnyLayout(t *testing.T) {
	const want = `1,"Süd` + "\ufffd" + `",,0.5,,,,,7,51,"POINT (7 51)"` + "\n"
	for _, text := range []string{
		`{"properties":{"unknown":1,"share":0.5,"n\u0061me":"S\u00fcd\ufffd"},"geometry":{"coordinates":[7,51],"type":"Point"},"id":1}`,
		`{ "id": 1, "geometry": {"type": "Point", "coordinates": [ 7, 51 ]},` + "\n" + `"properties": {"name": "Süd` + "\xff" + `", "share": 0.5} }`,
	} {
		var out strings.Builder
		c, err := NewCSV(&out, layer(), false)
		if err := errors.Join(err, c.Add(t.Context(), []byte(text))); err != nil || !strings.HasSuffix(out.String(), "WKT\n"+want) {
			t.Errorf("%s: %q, %v", text, out.String(), err)
		}
		for _, wrong := range []string{"", "[]", text[:len(text)-1]} {
			if err := c.Add(t.Context(), []byte(wrong)); !errors.Is(err, errNoFeature) {
				t.Errorf("%s: %v", wrong, err)
			}
		}
	}
}

// Ids of every type are kept, properties whose names differ only in case get separate columns, and the file contains
// its extent.
func TestGeoPackage(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	g, err := NewGeoPackage(t.Context(), path, layer(), 1<<20)
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{fmt.Sprintf(full, `7`), fmt.Sprintf(bare, `"b"`, "x"), fmt.Sprintf(bare, "8", "y"), fmt.Sprintf(bare, "7", "twice")} {
		if err := g.Add(t.Context(), []byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	if err := g.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	db, err := sql.Open("sqlite", path)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = db.Close() }()
	read := func(statement string) string {
		t.Helper()
		rows, err := db.QueryContext(t.Context(), statement)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = rows.Close() }()
		var all []string
		for rows.Next() {
			var text string
			if err := rows.Scan(&text); err != nil {
				t.Fatal(err)
			}
			all = append(all, text)
		}
		if err := rows.Err(); err != nil {
			t.Fatal(err)
		}
		return strings.Join(all, ";")
	}
	for statement, want := range map[string]string{
		`SELECT fid || ' ' || coalesce(id, '-') || ' ' || name FROM "town halls" WHERE name <> '007, "Süd"' || char(10) ORDER BY name`:                     "10 7 twice;8 b x;9 8 y",
		`SELECT "Name_2" || ' ' || share || ' ' || open || ' ' || (+at) || ' ' || extra || ' ' || (+geom) FROM "town halls" WHERE fid = 7`:                 `9007199254740993 0.1 1 2020-01-02T02:04:05.000Z {"a":[1]} 2020-01-02`,
		`SELECT hex(geom_2) FROM "town halls" WHERE geom_2 IS NOT NULL`:                                                                                    "47500001E610000001010000000000000000001E400000000000A04940",
		`SELECT min_x || ' ' || max_y || ' ' || column_name || ' ' || geometry_type_name FROM gpkg_contents JOIN gpkg_geometry_columns USING (table_name)`: "7.5 51.25 geom_2 POINT",
		"PRAGMA integrity_check": "ok", "PRAGMA foreign_key_check": "",
	} {
		if got := read(statement); got != want {
			t.Errorf("%s: %s", statement, got)
		}
	}
}

func TestGeoPackageIsBounded(t *testing.T) {
	g, err := NewGeoPackage(t.Context(), filepath.Join(t.TempDir(), "file"), layer(), 300<<10)
	for i := 0; err == nil && i < 10_000; i++ {
		err = g.Add(t.Context(), fmt.Appendf(nil, bare, fmt.Sprint(i), strings.Repeat("x", 1000)))
	}
	if !errors.Is(err, ErrTooLarge) {
		t.Error(err)
	}
	if g != nil {
		_ = g.Close(t.Context())
	}
}

// made writes features into a GeoPackage as a download does, and returns a function that asks the file for one text.
func made(t *testing.T, l Layer, features ...string) func(query string) string {
	t.Helper()
	for try := 0; ; try++ {
		path := filepath.Join(t.TempDir(), fmt.Sprint(try))
		g, err := NewGeoPackage(t.Context(), path, l, 1<<30)
		if err != nil {
			t.Fatal(err)
		}
		for _, text := range features {
			if err = g.Add(t.Context(), []byte(text)); err != nil {
				break
			}
		}
		closed := g.Close(t.Context())
		if misfit, ok := errors.AsType[*Misfit](err); ok && try < 9 {
			l = l.Adapted(misfit)
			continue
		}
		if err := errors.Join(err, closed); err != nil {
			t.Fatal(err)
		}
		db, err := sql.Open("sqlite", path)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = db.Close() })
		return func(query string) string {
			var got string
			if err := db.QueryRowContext(t.Context(), query).Scan(&got); err != nil {
				t.Errorf("%s: %v", query, err)
			}
			return got
		}
	}
}

// Numbers that the column of their type cannot hold exactly are texts, in all rows.
func TestGeoPackageKeepsLongNumbers(t *testing.T) {
	row := func(id int, value string) string {
		return fmt.Sprintf(`{"type":"Feature","id":%d,"geometry":null,"properties":{"v":%s}}`, id, value)
	}
	for _, test := range []struct{ declared, value, column, text string }{
		{"integer", "9223372036854775807", "INTEGER", "9223372036854775807"},
		{"integer", "12345678901234567891", "TEXT", "12345678901234567891"},
		{"integer", "3.7", "DOUBLE", "3.7"},
		{"integer", "5.0", "INTEGER", "5"},
		{"number", "123456789012345678.90", "TEXT", "123456789012345678.90"},
		{"number", "12345.678901234567890123", "DOUBLE", "12345.678901234567"},
		{"number", "1e-999999999", "DOUBLE", "0.0"},
		{"number", "1e999999999", "TEXT", "1e999999999"},
		{"string", "1.50", "TEXT", "1.50"},
	} {
		l := Layer{Name: "t", Properties: []model.Property{{Name: "v", Type: test.declared}}}
		ask := made(t, l, row(1, "7"), row(2, test.value))
		if got := ask("SELECT type FROM pragma_table_info('t') WHERE name = 'v'"); got != test.column {
			t.Errorf("%s %s has a column %s", test.declared, test.value, got)
		}
		if got := ask("SELECT CAST(v AS TEXT) FROM t WHERE fid = 2"); got != test.text {
			t.Errorf("%s %s is written as %s", test.declared, test.value, got)
		}
		if got := ask("SELECT CAST(v AS INTEGER) FROM t WHERE fid = 1"); got != "7" {
			t.Errorf("%s %s: the first row has %s", test.declared, test.value, got)
		}
	}
}

// A key whose values are missing, equal or no whole numbers is an ordinary column: SQLite would invent numbers.
func TestGeoPackageInventsNoIDs(t *testing.T) {
	row := func(id, value string) string {
		return fmt.Sprintf(`{"type":"Feature","id":%s,"geometry":null,"properties":{"fid":%s}}`, id, value)
	}
	for name, values := range map[string][2]string{"missing": {"1", "null"}, "equal": {"1", "1"}, "too long": {"1", "12345678901234567891"}} {
		l := Layer{Name: "t", Key: "fid", Properties: []model.Property{{Name: "fid", Type: "integer"}}}
		ask := made(t, l, row("17", values[0]), row("18", values[1]))
		if got := ask("SELECT group_concat(fid_2 || ':' || coalesce(fid, 'null'), ' ') FROM t"); got != "17:"+values[0]+" 18:"+values[1] {
			t.Errorf("%s: %s", name, got)
		}
	}
}

// A layer without a key has no property as its key, not even one whose name is empty.
func TestGeoPackageWithAnEmptyName(t *testing.T) {
	l := Layer{Name: "t", Properties: []model.Property{{Type: "integer"}}}
	ask := made(t, l, `{"type":"Feature","id":1,"geometry":null,"properties":{"":7}}`)
	if got := ask(`SELECT fid || ' ' || "" FROM t`); got != "1 7" {
		t.Error(got)
	}
}

func TestGeoPackageSaysWhichGeometriesItHas(t *testing.T) {
	const (
		flat = `{"type":"Feature","id":1,"geometry":{"type":"Point","coordinates":[1,2]}}`
		high = `{"type":"Feature","id":2,"geometry":{"type":"Point","coordinates":[1,2,3]}}`
	)
	for want, features := range map[string][]string{"0": {flat}, "1": {high}, "2": {flat, high}} {
		ask := made(t, Layer{Name: "t", GeometryType: "Point", SRID: 2263}, features...)
		if got := ask("SELECT z FROM gpkg_geometry_columns"); got != want {
			t.Errorf("z is %s, want %s", got, want)
		}
		if got := ask("SELECT definition FROM gpkg_spatial_ref_sys WHERE srs_id = 2263"); !strings.HasPrefix(got, `PROJCS["NAD83 / New York Long Island (ftUS)"`) {
			t.Errorf("the reference system is %.60s", got)
		}
	}
}

func TestGeoPackageNames(t *testing.T) {
	l := Layer{Name: "gpkg_contents", Properties: []model.Property{{Name: "geom", Type: "string"}, {Name: "Geom", Type: "string"}, {Name: "FID", Type: "string"}, {Name: "id", Type: "string"}}}
	ask := made(t, l, `{"type":"Feature","id":"a","geometry":null,"properties":{"geom":"1","Geom":"2","FID":"3","id":"4"}}`)
	if got := ask("SELECT group_concat(name, ' ') FROM pragma_table_info('layer_gpkg_contents')"); got != "fid_2 geom_3 geom Geom_2 FID id id_2" {
		t.Errorf("the columns are %s", got)
	}
	l.Properties = make([]model.Property, 1998)
	if _, err := NewGeoPackage(t.Context(), filepath.Join(t.TempDir(), "f"), l, 1<<30); !errors.Is(err, ErrColumns) {
		t.Errorf("too many columns: %v", err)
	}
}

// A number is only written as a text if its column would show another one. Programs write a floating-point number with as few
// digits as tell it from its neighbours, which may lie far from its exact value.
func TestNumbersThatFitTheirColumn(t *testing.T) {
	for value, want := range map[string]string{"98765432109876.55": "number", "98765432109876.551": "string"} {
		if got := fitting("number", json.RawMessage(value)); got != want {
			t.Errorf("%s needs a column for a %s", value, got)
		}
	}
}

// Only a full file is too large, whatever else SQLite refuses.
func TestErrorsOfAFullFile(t *testing.T) {
	g, err := NewGeoPackage(t.Context(), filepath.Join(t.TempDir(), "file"), layer(), 1<<20)
	if err != nil {
		t.Fatal(err)
	}
	if err := g.failed(g.run(t.Context(), "no SQL")); err == nil || errors.Is(err, ErrTooLarge) {
		t.Errorf("a mistake in a statement: %v", err)
	}
	if err := g.Close(t.Context()); err != nil {
		t.Error(err)
	}
}
