package export

import (
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

// grid returns points and short lines in rows of 50. Their ids descend from the greatest possible one.
func grid(count int) (features []string) {
	for i := range count {
		shape := fmt.Sprintf(`"Point","coordinates":[%d.1,-%d.1]`, i%50, i/50)
		if i%2 == 1 {
			shape = fmt.Sprintf(`"LineString","coordinates":[[%d.1,-%d.1],[%[1]d.2,-%[2]d.2]]`, i%50, i/50)
		}
		const feature = `{"id":%d,"properties":{"x":%d.1,"y":-%d.1},"geometry":{"type":%s}}`
		features = append(features, fmt.Sprintf(feature, math.MaxInt64-int64(i), i%50, i/50, shape))
	}
	return features
}

func gridLayer() Layer {
	return Layer{Name: "t", Properties: []model.Property{{Name: "x", Type: "number"}, {Name: "y", Type: "number"}}}
}

// checkIndex returns SQLite's verdict on the tree, its size, and how many features a search at their position finds.
const checkIndex = `SELECT rtreecheck('rtree_t_geom') || ' ' || (SELECT count(*) FROM rtree_t_geom) || ' ' || count(*)
FROM t CROSS JOIN rtree_t_geom r ON minx <= x AND maxx >= x AND miny <= y AND maxy >= y WHERE +r.id = fid AND maxx - minx < 1`

func TestGeoPackageIndexFindsEveryFeature(t *testing.T) {
	for _, count := range []int{0, 1, 51, 52, 51 * 51, 51*51 + 1, 5000} {
		unlocated := []string{`{"id":1,"geometry":null}`, `{"id":2,"geometry":{"type":"Point","coordinates":[]}}`}
		ask := made(t, gridLayer(), append(grid(count), unlocated...)...)
		if got := ask(checkIndex); got != fmt.Sprint("ok ", count, count) {
			t.Errorf("%d features: %s", count, got)
		}
		if got := ask("SELECT feature_count FROM gpkg_ogr_contents"); got != strconv.Itoa(count+2) {
			t.Errorf("%d features and two without a location are counted as %s", count, got)
		}
	}
}

func TestGeoPackageIndexJoinsSeveralRuns(t *testing.T) {
	for _, count := range []int{100, 101, 3000} {
		path := filepath.Join(t.TempDir(), "file")
		g, err := NewGeoPackage(t.Context(), path, gridLayer().Adapted(&Misfit{GeometryType: "Geometry"}), 1<<30)
		if err != nil {
			t.Fatal(err)
		}
		for _, feature := range grid(count) {
			err = errors.Join(err, g.Add(t.Context(), []byte(feature)))
		}
		err = errors.Join(err, g.addIndex(t.Context(), 100), g.tx.Commit(), g.db.Close())
		db, openErr := sql.Open("sqlite", path)
		if err := errors.Join(err, openErr); err != nil {
			t.Fatal(err)
		}
		var got string
		err = errors.Join(db.QueryRowContext(t.Context(), checkIndex).Scan(&got), db.Close())
		if err != nil || got != fmt.Sprint("ok ", count, count) {
			t.Errorf("%d features: %s, %v", count, got, err)
		}
	}
}

func TestGeoPackageOmitsAnIndexThatExceedsTheLimit(t *testing.T) {
	const size = "SELECT page_count * page_size FROM pragma_page_count, pragma_page_size"
	l := gridLayer()
	features := grid(20_000)
	indexed, _ := strconv.ParseInt(made(t, l, features...)(size), 10, 64)
	l.MaxBytes = indexed - 1
	const traces = `SELECT feature_count || ' ' || (SELECT count(*) FROM sqlite_schema WHERE name LIKE 'rtree%')
|| ' ' || (SELECT count(*) FROM gpkg_extensions WHERE table_name = 't') FROM gpkg_ogr_contents`
	if got := made(t, l, features...)(traces); got != "20000 0 0" {
		t.Error(got)
	}
}

func TestGeoPackageDeclaresTheTypeOfItsData(t *testing.T) {
	const (
		point = `{"geometry":{"type":"Point","coordinates":[1,2]}}`
		line  = `{"geometry":{"type":"LineString","coordinates":[[1,2],[3,4]]}}`
		lines = `{"geometry":{"type":"MultiLineString","coordinates":[[[1,2],[3,4]]]}}`
		// The type in both places, and then the WKB code of each geometry that has an envelope.
		types = `SELECT geometry_type_name || ' ' || (SELECT type FROM pragma_table_info('t') WHERE name = 'geom') || ' ' ||
(SELECT coalesce(group_concat(hex(substr(geom, 42, 1)), ''), '') FROM t) FROM gpkg_geometry_columns`
	)
	for _, test := range []struct {
		declared string
		features []string
		want     string
	}{
		{"", []string{`{"geometry":null}`, point}, "POINT POINT "},
		{"Geometry", []string{line}, "LINESTRING LINESTRING 02"},
		{"LineString", nil, "LINESTRING LINESTRING "},
		{"LineString", []string{line, lines}, "MULTILINESTRING MULTILINESTRING 0505"},
		{"LineString", []string{lines, line}, "MULTILINESTRING MULTILINESTRING 0505"},
		{"MultiLineString", []string{line}, "MULTILINESTRING MULTILINESTRING 05"},
		{"", []string{line, lines, point}, "GEOMETRY GEOMETRY 0205"},
	} {
		if got := made(t, Layer{Name: "t", GeometryType: test.declared}, test.features...)(types); got != test.want {
			t.Errorf("%+v: %q", test, got)
		}
	}
}

func TestGeoPackageKeyIsAnOrdinaryColumnUnlessNamedFID(t *testing.T) {
	for key, want := range map[string]string{"parcel": "fid geom parcel", "FID": "geom FID"} {
		l := Layer{Name: "t", Key: key, Properties: []model.Property{{Name: key, Type: "integer"}}}
		ask := made(t, l, `{"id":7,"properties":{"`+key+`":7},"geometry":{"type":"Point","coordinates":[1,2]}}`)
		if got := ask("SELECT group_concat(name, ' ') FROM pragma_table_info('t')"); got != want {
			t.Errorf("the columns are %s, want %s", got, want)
		}
		if got := ask("SELECT fid || " + key + " || id FROM t, rtree_t_geom"); got != "777" {
			t.Errorf("%s: the ids are %s", key, got)
		}
	}
}

func describedLayer() Layer {
	area := map[string]json.RawMessage{"alias": json.RawMessage(`"Area"`)}
	return Layer{
		Name: `o'"{fid}?`, Title: "Parks",
		Terms: model.Terms{Attribution: "<Town>", License: model.License{Name: "CC0-1.0", URL: "https://example.org/cc0"}},
		Properties: []model.Property{
			{Name: "a", Type: "number", Extra: area, Description: "In m²"}, {Name: "A", Extra: area}, {Name: "b"},
		},
	}
}

func TestGeoPackageCarriesTheLayersTexts(t *testing.T) {
	ask := made(t, describedLayer(), grid(1)...)
	const columns = "SELECT group_concat(concat_ws('|', column_name, name, title, description)) FROM gpkg_data_columns"
	for statement, want := range map[string]string{
		columns:                                "a|Area|Area|In m²,A_2|Area",
		"SELECT identifier FROM gpkg_contents": "Parks",
		"SELECT metadata FROM gpkg_metadata": `<GDALMultiDomainMetadata><Metadata><MDI key="ATTRIBUTION">&lt;Town&gt;</MDI>` +
			`<MDI key="LICENSE">CC0-1.0</MDI><MDI key="LICENSE_URL">https://example.org/cc0</MDI>` +
			`<MDI key="TITLE">Parks</MDI></Metadata></GDALMultiDomainMetadata>`,
	} {
		if got := ask(statement); got != want {
			t.Errorf("%s: %s", statement, got)
		}
	}
}
