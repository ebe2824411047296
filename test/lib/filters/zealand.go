package filters

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/paulmach/orb/encoding/wkt"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/test/lib/tiles"
)

// Zealand returns features on both sides of the antimeridian in a projected system.
func Zealand(t *testing.T, srid int) []Row {
	t.Helper()
	there, known := projection.Between(geo.WGS84, srid)
	if !known {
		t.Fatalf("EPSG:%d is not known", srid)
	}
	rows := []Row{
		{ID: 1, Name: "Wellington", Shape: "POINT(174.8 -41.3)"}, {ID: 2, Name: "Chatham", Shape: "POINT(183.5 -44)"},
		{ID: 3, Name: "the islands", Shape: "POLYGON((183 -44.5,184 -44.5,184 -43.5,183 -43.5,183 -44.5))"}, {ID: 4, Name: "a ship", Shape: "LINESTRING(178 -40,182 -40)"},
	}
	for i := range rows {
		shape, err := wkt.Unmarshal(rows[i].Shape)
		if err != nil {
			t.Fatal(err)
		}
		rows[i].Shape = wkt.MarshalString(projection.Geometry(shape, there))
	}
	return rows
}

// CheckZealand checks where a source shows the features of Zealand. ship is the range of longitudes of the line that
// crosses the antimeridian.
func CheckZealand(t *testing.T, name string, source registry.Source, layer *model.Layer, ship [2]float64) {
	t.Helper()
	for id, want := range map[string][2]float64{"1": {174.8, 174.8}, "2": {-176.5, -176.5}, "3": {-177, -176}, "4": ship} {
		written, err := source.Get(t.Context(), layer, id, geo.CRS{})
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		var feature struct{ Geometry struct{ Coordinates any } }
		if err := json.Unmarshal(written, &feature); err != nil {
			t.Fatal(err)
		}
		eastings := eastingsOf(feature.Geometry.Coordinates)
		if math.Abs(slices.Min(eastings)-want[0])+math.Abs(slices.Max(eastings)-want[1]) > 1e-4 {
			t.Errorf("%s: %s is at %v, not %v", name, id, eastings, want)
		}
	}
	for _, test := range []struct {
		west, south, east, north float64
		want                     string
	}{{-178, -45, -175, -43, "2 3"}, {-179, -41, -178.5, -39, "4"}, {178.5, -41, 179, -39, "4"}, {170, -50, -170, -30, "1 2 3 4"}, {170, -42, 177, -41, "1"}} {
		box := geo.BBox{MinX: test.west, MinY: test.south, MaxX: test.east, MaxY: test.north}
		queries := []geo.Query{{BBox: &box, Limit: 9}}
		if test.west < test.east {
			queries = append(queries, geo.Query{Where: Parsed(t, fmt.Sprintf("S_INTERSECTS(geom,BBOX(%v,%v,%v,%v))", test.west, test.south, test.east, test.north)), Limit: 9})
		}
		for _, q := range queries {
			var found []string
			if _, err := source.Query(t.Context(), layer, q, func(feature []byte) error {
				var f struct{ ID int }
				err := json.Unmarshal(feature, &f)
				found = append(found, fmt.Sprint(f.ID))
				return err
			}); err != nil {
				t.Errorf("%s: %v", name, err)
			}
			if got := strings.Join(found, " "); got != test.want {
				t.Errorf("%s: %+v has %q, not %q", name, box, got, test.want)
			}
		}
	}
	// A box in the layer's own CRS, around the ship's eastern end.
	own := geo.BBox{MinX: 2_300_000, MinY: 5_500_000, MaxX: 2_400_000, MaxY: 5_600_000, SRID: 2193}
	page, err := source.Query(t.Context(), layer, geo.Query{BBox: &own, Limit: 9}, func([]byte) error { return nil })
	if err != nil || page.Returned != 1 {
		t.Errorf("%s: %+v has %d features, %v", name, own, page.Returned, err)
	}
	for column, want := range map[int]string{0: "2 3 4", 3: "1 4"} {
		encoded, err := source.(registry.Tiler).Tile(t.Context(), layer, geo.Tile{Matrix: 2, Row: 2, Column: column, Name: "places", Limit: 100})
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		var found []string
		for _, f := range tiles.Decode(t, encoded).Features {
			if slices.ContainsFunc(slices.Concat(f.Paths...), func(p [2]int64) bool { return min(p[0], p[1]) >= 0 && max(p[0], p[1]) < 4096 }) {
				found = append(found, fmt.Sprint(f.ID))
			}
		}
		slices.Sort(found)
		if got := strings.Join(found, " "); got != want {
			t.Errorf("%s: column %d has %q, not %q", name, column, got, want)
		}
	}
}
