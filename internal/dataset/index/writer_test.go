package index

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/paulmach/orb"
	orbwkb "github.com/paulmach/orb/encoding/wkb"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/model"
)

func indexOf(t *testing.T, schema reader.Schema, features ...reader.Feature) *Index {
	t.Helper()
	var file bytes.Buffer
	w := NewWriter(&file, Options{Dialect: model.Dialect(4)})
	err := w.Begin(schema)
	for i := range features {
		err = errors.Join(err, w.Add(&features[i]))
	}
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	x, err := Load(file.Bytes())
	if err != nil {
		t.Fatal(err)
	}
	return x
}

// Tables get the same conversion and repairs as GeoJSON, and keep the types that they declare.
func TestFeaturesOfATable(t *testing.T) {
	definition, _ := projection.Definition(32632)
	for _, system := range []reader.System{{EPSG: 32632}, {Definition: definition}} {
		x := indexOf(t, reader.Schema{System: system, Columns: []model.Property{{Name: "depth", Type: "number"}}},
			reader.Feature{Line: 2, Properties: []byte(`{"depth":1}`), WKB: orbwkb.MustMarshal(orb.Point{500000, 0})},
			reader.Feature{Line: 4, WKB: orbwkb.MustMarshal(orb.Polygon{{{500000, 0}, {500100, 0}, {500100, 100}}})},
			reader.Feature{Line: 5, WKB: []byte{1, 2}})
		warnings := fmt.Sprint(x.Warnings())
		if x.Shape(0) != (orb.Point{9, 0}) || len(x.Shape(1).(orb.Polygon)[0]) != 4 || x.Shape(2) != nil || x.Columns()[0].Type != "number" ||
			!strings.Contains(warnings, "line 4: an open ring") || !strings.Contains(warnings, "line 5: geometry") {
			t.Errorf("%s, %s, %v, %s", x.Geometry(0), x.Geometry(1), x.Columns(), warnings)
		}
	}
}

func TestIDsWithEqualHashes(t *testing.T) {
	var first, second string
	random := rand.New(rand.NewPCG(1, 2))
	for seen := map[uint64]string{}; first == ""; seen[hashID([]byte(second))] = second {
		second = strconv.Itoa(random.Int())
		first = seen[hashID([]byte(second))]
	}
	ids := indexOf(t, reader.Schema{}, reader.Feature{ID: []byte(first)}, reader.Feature{ID: []byte(second)}, reader.Feature{ID: []byte(first)}).IDs("")
	for feature, id := range []string{first, second, "3"} {
		if at, found := ids.find(id); !found || at != feature || string(ids.At(feature, nil)) != id {
			t.Errorf("%s is at %d, and feature %d is %s", id, at, feature, ids.At(feature, nil))
		}
	}
}

// The properties of a feature are copied whole only if they are those that the layer lists.
func TestListedColumnsOnly(t *testing.T) {
	layer := &model.Layer{Properties: []model.Property{{Name: "a"}, {Name: "b"}}}
	for odd, want := range map[string]string{
		`{"b":2,"a":1}`: `{"a":1,"b":2}`, `{"a":1,"b":2,"secret":3}`: `{"a":1,"b":2}`, `{"a":1}`: `{"a":1,"b":null}`, ``: `{"a":null,"b":null}`,
	} {
		for at := range 2 {
			features := slices.Insert([]reader.Feature{{Properties: []byte(`{"a":8,"b":9}`)}}, at, reader.Feature{Properties: []byte(odd)})
			got, err := indexOf(t, reader.Schema{}, features...).Get(t.Context(), layer, strconv.Itoa(at+1), nil, geo.CRS{})
			if err != nil || !strings.HasSuffix(string(got), `"properties":`+want+"}") {
				t.Errorf("%s at %d: %s, %v", odd, at, got, err)
			}
		}
	}
}
