package index

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"testing"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/geojson"
	"github.com/honua-io/honua-gitops/internal/model"
)

// acrossFiji crosses 180° in Fiji's national grid, EPSG:3460, and westOfIt does not.
var (
	acrossFiji = orb.Bound{Min: orb.Point{2_100_000, 4_000_000}, Max: orb.Point{2_170_000, 4_020_000}}
	westOfIt   = orb.Bound{Min: orb.Point{2_000_000, 4_000_000}, Max: orb.Point{2_050_000, 4_020_000}}
)

func projectedIndex(t *testing.T, options Options, epsg int, boxes ...orb.Bound) *Index {
	t.Helper()
	var content bytes.Buffer
	w := NewWriter(&content, options)
	w.File("zones.geojson")
	err := w.Begin(reader.Schema{System: reader.System{EPSG: epsg}})
	for i := 0; i < len(boxes) && err == nil; i++ {
		rings, _ := json.Marshal(boxes[i].ToPolygon())
		geometry := fmt.Appendf(nil, `{"type":"Polygon","coordinates":%s}`, rings)
		err = w.Add(&reader.Feature{ID: fmt.Append(nil, i), GeoJSON: geometry})
	}
	if err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	x, err := Load(content.Bytes())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(x.Close)
	return x
}

func servedShape(t *testing.T, x *Index, feature, epsg int) orb.Geometry {
	t.Helper()
	text, err := x.Get(t.Context(), &model.Layer{}, fmt.Sprint(feature), nil, geo.CRS{SRID: epsg})
	if err != nil {
		t.Fatal(err)
	}
	var served struct{ Geometry json.RawMessage }
	if err := json.Unmarshal(text, &served); err != nil {
		t.Fatal(err)
	}
	shape, err := geojson.Parse(served.Geometry)
	if err != nil {
		t.Fatal(err)
	}
	return shape
}

func TestShapeIsCutOnlyWhereTheMapEnds(t *testing.T) {
	for name, options := range map[string]Options{"repository": {Dialect: 12}, "node": {GeometryDialect: 12}} {
		x := projectedIndex(t, options, 3460, acrossFiji, westOfIt, acrossFiji)
		for epsg, want := range map[int]string{
			3460: "Polygon", 3832: "Polygon", 32760: "Polygon", 3031: "Polygon",
			4326: "MultiPolygon", 4720: "MultiPolygon", 3857: "MultiPolygon", 3395: "MultiPolygon",
		} {
			if got := servedShape(t, x, 2, epsg).GeoJSONType(); got != want {
				t.Errorf("%s: a %s in EPSG:%d, want a %s", name, got, epsg, want)
			}
		}
		for feature, want := range []orb.Bound{acrossFiji, westOfIt, acrossFiji} {
			wantPolygon(t, servedShape(t, x, feature, 3460), want)
		}
	}
}

func wantPolygon(t *testing.T, got orb.Geometry, want orb.Bound) {
	t.Helper()
	const centimetres = 100
	if rounded := orb.Round(got, centimetres); !orb.Equal(rounded, want.ToPolygon()) {
		t.Errorf("got %v, want the file's polygon %v", rounded, want)
	}
}

func TestShapeAroundAPoleIsWholeInItsOwnCRS(t *testing.T) {
	around := orb.Bound{Min: orb.Point{-2e5, -3e5}, Max: orb.Point{4e5, 5e5}}
	x := projectedIndex(t, Options{Dialect: 12}, 3031, around)
	wantPolygon(t, servedShape(t, x, 0, 3031), around)
	if extent := x.Extent(); extent.MinX != -180 || extent.MaxX != 180 {
		t.Errorf("the extent is %v", extent)
	}
}

// I6: a version is served as it was activated.
func TestDialect11KeepsItsCutShapes(t *testing.T) {
	x := projectedIndex(t, Options{Dialect: 11}, 3460, acrossFiji)
	if got := servedShape(t, x, 0, 3460).GeoJSONType(); got != "MultiPolygon" {
		t.Errorf("got a %s", got)
	}
}

func TestCutShapeIsWithinItsDatumAndHasANarrowExtent(t *testing.T) {
	x := projectedIndex(t, Options{Dialect: 12}, 3460, acrossFiji)
	if findings := x.Misplaced(); len(findings) > 0 {
		t.Errorf("got %v", findings)
	}
	// gdaltransform puts the corners at 179.688 and -179.653.
	if extent := x.Extent(); math.Abs(extent.MinX-179.688) > 1e-3 || math.Abs(extent.MaxX-180.347) > 1e-3 {
		t.Errorf("the extent is %v", extent)
	}
}
