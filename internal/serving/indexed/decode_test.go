package indexed

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

// decode imports a file as one of the data directory.
func decode(t testing.TB, content []byte) (*index.Index, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	file := model.DataFile{Path: "file", SHA256: fmt.Sprintf("%x", sha256.Sum256(content)), Size: int64(len(content))}
	cache := dataset.NewCache(dataset.Config{Locate: func(model.DataFile) string { return path }})
	x, err := cache.Open(t.Context(), dataset.Spec{Type: model.TypeGeoJSON, Files: []model.DataFile{file}})
	if err != nil && strings.Contains(err.Error(), "its reader failed") {
		t.Fatal(err)
	}
	return x, err
}

func TestDecodeRefuses(t *testing.T) {
	feature := func(geometry string) string {
		return `{"type":"FeatureCollection","features":[{"type":"Feature","properties":{},"geometry":` + geometry + `}]}`
	}
	for _, test := range []struct{ content, want string }{
		{"", "line 1"},
		{"\n\n {]", "line 3, column 3"},
		{"[]", "not a JSON object"},
		{`"x"`, "not a JSON object"},
		{`{}`, "its type is missing"},
		{`{"type":"Topology"}`, `its type is "Topology"`},
		{`{"type":"FeatureCollection"}`, "no array"},
		{`{"type":"FeatureCollection","features":{}}`, "no array"},
		{`{"type":"FeatureCollection","features":[],"features":[]}`, "twice"},
		{`{"type":"FeatureCollection","features":[1]}`, "features[0]"},
		{`{"type":"FeatureCollection","features":[{"type":"Feature","id":{}}]}`, "id"},
		{`{"type":"FeatureCollection","features":[{"type":"Feature","properties":[]}]}`, "properties"},
		{`{"type":"FeatureCollection","features":[{"type":"Feature","id":1,"id":2}]}`, `"id" twice`},
		{feature(`1`), "geometry"},
		{feature(`{"type":"Circle","coordinates":[1,2]}`), "unknown type"},
		{feature(`{"type":"Point"}`), "coordinates"},
		{feature(`{"type":"Point","coordinates":[1]}`), "coordinates"},
		{feature(`{"type":"Point","coordinates":["1",2]}`), "coordinates"},
		{feature(`{"type":"Point","coordinates":[1e999,2]}`), "out of range"},
		{feature(`{"type":"LineString","coordinates":[[1,2]]}`), "one position"},
		{feature(`{"type":"Polygon","coordinates":[[[0,0],[1,0],[0,0]]]}`), "ring"},
		{feature(`{"type":"Polygon","coordinates":[[[0,0],[1,0],[1,1],[0,1]]]}`), "ring"},
		{feature(`{"type":"GeometryCollection"}`), "geometries"},
		{feature(strings.Repeat(`{"type":"GeometryCollection","geometries":[`, 20) + strings.Repeat("]}", 20)), "inside each other"},
		{"{\"type\":\"\xff\"}", "UTF-8"},
	} {
		_, err := decode(t, []byte(test.content))
		if !errors.Is(err, dataset.ErrInvalid) || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%.80s: %v, want %q", test.content, err, test.want)
		}
	}
}

func TestDecodeAccepts(t *testing.T) {
	for _, content := range []string{
		"\ufeff" + cities,
		`{"type":"FeatureCollection","features":[]}`,
		`{"features":[{"properties":null,"geometry":null,"type":"Feature"}],"type":"FeatureCollection","name":"x"}`,
		`{"type":"FeatureCollection","features":[{"type":"Feature","bbox":[1],"foreign":{"id":[]}}]}`,
		`{"type":"FeatureCollection","features":[{"type":"Feature","geometry":{"type":"MultiPoint","coordinates":[]}}]}`,
		`{"type":"FeatureCollection","features":[{"type":"Feature","geometry":{"coordinates":[1,2],"type":"Point"}}]}`,
	} {
		if _, err := decode(t, []byte(content)); err != nil {
			t.Errorf("%.80s: %v", content, err)
		}
	}
}

func TestCheck(t *testing.T) {
	const mixed = `{"type":"FeatureCollection","features":[
	 {"type":"Feature","geometry":{"type":"Polygon","coordinates":[[[0,0],[1,0],[1,1],[0,0]]]},"properties":{"n":1,"d":"2026-01-01","t":"2026-01-01T00:00:00Z","u":"x","k":"a"}},
	 {"type":"Feature","geometry":{"type":"MultiPolygon","coordinates":[]},"properties":{"n":1.5,"d":null,"t":"2026-01-01","u":{"deep":[]},"k":"a"}}]}`
	const metres = `{"type":"FeatureCollection","features":[{"type":"Feature","geometry":{"type":"Point","coordinates":[261000,6250000]}}]}`
	property := func(name, kind string) model.Layer {
		return model.Layer{Properties: []model.Property{{Name: name, Type: kind}}}
	}
	for _, test := range []struct {
		content string
		layer   model.Layer
		field   string // empty if nothing is wrong
		want    string
	}{
		{cities, *cityLayer(), "", ""},
		{cities, model.Layer{GeometryType: "LineString"}, "geometryType", "found Point in features[0]; expected LineString"},
		{cities, model.Layer{GeometryType: "multipoint"}, "", ""},
		{cities, model.Layer{GeometryType: "Geometry"}, "", ""},
		{cities, model.Layer{SRID: 3857}, "srid", "found 4326"},
		{metres, model.Layer{SRID: 4326}, "srid", "features[0]"},
		{cities, model.Layer{IDColumn: "name"}, "", ""},
		{cities, model.Layer{IDColumn: "population"}, "idColumn", "features[2]"},
		{cities, model.Layer{IDColumn: "gone"}, "idColumn", "features[0]"},
		{mixed, model.Layer{IDColumn: "k"}, "idColumn", "features[1] has the same"},
		{mixed, model.Layer{GeometryType: "MultiPolygon"}, "", ""},
		{mixed, model.Layer{GeometryType: "Polygon"}, "", ""},
		{mixed, model.Layer{GeometryType: "MultiLineString"}, "geometryType", "found MultiPolygon in features[1]"},
		{cities, property("mayor", "string"), "properties[0].name", `no feature has a property "mayor"`},
		{cities, property("population", "string"), "properties[0].type", "found integer in features[0]; expected string"},
		{cities, property("area", "integer"), "properties[0].type", "found number"},
		{cities, property("name", "boolean"), "properties[0].type", "found string"},
		{cities, property("founded", "datetime"), "", ""},
		{mixed, property("n", "number"), "", ""},
		{mixed, property("d", "date"), "", ""},
		{mixed, property("t", "date"), "properties[0].type", "found datetime in features[0]"},
		{mixed, property("u", "json"), "", ""},
		{mixed, property("u", "string"), "properties[0].type", "object or array in features[1]"},
		{`{"type":"FeatureCollection","features":[]}`, model.Layer{IDColumn: "x", Properties: []model.Property{{Name: "x"}}}, "", ""},
	} {
		d, err := decode(t, []byte(test.content))
		if err != nil {
			t.Fatal(err)
		}
		findings := slices.DeleteFunc(d.Check(&test.layer), func(f geo.Finding) bool { return f.Code == geo.CodeOrder })
		if test.field == "" {
			if len(findings) != 0 {
				t.Errorf("%+v: %v", test.layer, findings)
			}
			continue
		}
		if len(findings) != 1 || findings[0].Field != test.field || !strings.Contains(findings[0].Message, test.want) {
			t.Errorf("%+v: %v, want %s: %s", test.layer, findings, test.field, test.want)
		}
	}
}

// Any file is either refused, or all its features are valid JSON with the declared properties.
func FuzzDecode(f *testing.F) {
	for _, seed := range []string{
		cities, points(3), "", "[]", `{"type":"FeatureCollection","features":[{"type":"Feature","id":"a\"b","properties":{"name":"\ud83d\ude00"}}]}`,
		`{"type":"FeatureCollection","features":[{"type":"Feature","geometry":{"type":"GeometryCollection","geometries":[{"type":"Polygon","coordinates":[[[0,0],[1,0],[1,1],[0,0]]]}]}}]}`,
	} {
		f.Add([]byte(seed))
	}
	area := &geo.BBox{MinX: -10, MinY: -10, MaxX: 10, MaxY: 50}
	f.Fuzz(func(t *testing.T, content []byte) {
		d, err := decode(t, content)
		if err != nil {
			if !errors.Is(err, dataset.ErrInvalid) {
				t.Fatal(err)
			}
			return
		}
		for _, layer := range []*model.Layer{{}, {IDColumn: "name", Properties: []model.Property{{Name: "name"}}}} {
			d.Check(layer)
			for _, q := range []geo.Query{{Limit: 100}, {Limit: 100, BBox: area}} {
				_, err := d.Query(t.Context(), layer, q, func(feature []byte) error {
					var shape struct {
						Type       string
						Properties *map[string]json.RawMessage
					}
					if err := json.Unmarshal(feature, &shape); err != nil || shape.Type != "Feature" {
						t.Fatalf("%s: %v", feature, err)
					}
					return nil
				})
				if err != nil {
					t.Fatal(err)
				}
			}
		}
	})
}
