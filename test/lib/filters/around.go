package filters

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/test/lib/tiles"
)

// Pacific returns features whose longitudes continue beyond the antimeridian.
func Pacific() []Row {
	return []Row{
		{ID: 1, Name: "station", Shape: "POINT(204 20)"}, {ID: 2, Name: "Fiji", Shape: "POINT(178 -18)"},
		{ID: 3, Name: "zone", Shape: "POLYGON((170 20,190 20,190 40,170 40,170 20))"}, {ID: 4, Name: "west", Shape: "LINESTRING(-190 -10,-185 -20)"},
		{ID: 5, Name: "Greenwich", Shape: "POINT(0 51)"}, {ID: 6, Name: "one turn away", Shape: "LINESTRING(350 -40,370 -40)"},
		{ID: 7, Name: "a zone one turn away", Shape: "POLYGON((-550 -50,-530 -50,-530 -45,-550 -45,-550 -50))"},
	}
}

// checkWidths checks that lines and areas across the antimeridian stay in one piece in each system, and that nothing is said about
// longitudes beyond it.
func checkWidths(t *testing.T, name string, source registry.Source, layer *model.Layer) {
	t.Helper()
	findings, err := source.Check(t.Context(), layer)
	if err != nil || slices.ContainsFunc(findings, func(f geo.Finding) bool { return !f.Warning || strings.Contains(f.Message, "longitude") }) {
		t.Errorf("%s: %v, %v", name, findings, err)
	}
	for srid, degree := range map[int]float64{geo.WGS84: 1, geo.WebMercator: geo.WorldWidth(geo.WebMercator) / 360} {
		for id, want := range map[string]float64{"3": 20, "4": 5, "6": 20, "7": 20} {
			written, err := source.Get(t.Context(), layer, id, geo.CRS{SRID: srid})
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			var feature struct{ Geometry struct{ Coordinates any } }
			if err := json.Unmarshal(written, &feature); err != nil {
				t.Fatalf("%s: %s: %v", name, written, err)
			}
			eastings := eastingsOf(feature.Geometry.Coordinates)
			if wide := (slices.Max(eastings) - slices.Min(eastings)) / degree; math.Abs(wide-want) > 0.01 {
				t.Errorf("%s: EPSG:%d: %s is %v degrees wide, not %v: %s", name, srid, id, wide, want, written)
			}
		}
	}
}

// eastingsOf returns the first numbers of all positions in coordinates of GeoJSON.
func eastingsOf(coordinates any) []float64 {
	var all []float64
	for _, part := range coordinates.([]any) {
		if easting, isNumber := part.(float64); isNumber {
			return []float64{easting}
		}
		all = append(all, eastingsOf(part)...)
	}
	return all
}

// CheckAround checks that a source finds the features of Pacific in boxes, filters and tiles where they are on the earth. The
// layer has the table places.
func CheckAround(t *testing.T, name string, source registry.Source, layer *model.Layer) {
	t.Helper()
	ids := func(q geo.Query) string {
		var found []string
		q.Limit = 100
		_, err := source.Query(t.Context(), layer, q, func(feature []byte) error {
			var f struct{ ID int }
			err := json.Unmarshal(feature, &f)
			found = append(found, strconv.Itoa(f.ID))
			return err
		})
		if err != nil {
			t.Errorf("%s: %+v: %v", name, q, err)
		}
		return strings.Join(found, " ")
	}
	for _, test := range []struct {
		box  geo.BBox
		want string
	}{
		{geo.BBox{MinX: -180, MinY: -90, MaxX: 180, MaxY: 90}, "1 2 3 4 5 6 7"},
		{geo.BBox{MinX: -157, MinY: 19, MaxX: -155, MaxY: 21}, "1"},
		{geo.BBox{MinX: 203, MinY: 19, MaxX: 205, MaxY: 21}, "1"},
		{geo.BBox{MinX: -175, MinY: 25, MaxX: -172, MaxY: 30}, "3"},
		{geo.BBox{MinX: 172, MinY: 25, MaxX: 175, MaxY: 30}, "3"},
		{geo.BBox{MinX: 177, MinY: -30, MaxX: -170, MaxY: 30}, "2 3"}, // across the antimeridian
		{geo.BBox{MinX: 165, MinY: -30, MaxX: 177, MaxY: 0}, "4"},
		{geo.BBox{MinX: -10, MinY: 20, MaxX: 10, MaxY: 60}, "5"},
		{geo.BBox{MinX: 5, MinY: -60, MaxX: 7, MaxY: 0}, "6"},
		{geo.BBox{MinX: 172, MinY: -48, MaxX: 175, MaxY: -46}, "7"},
		{geo.BBox{MinX: -175, MinY: -48, MaxX: -172, MaxY: -46}, "7"},
		{geo.BBox{MinX: -17500000, MinY: 2200000, MaxX: -17300000, MaxY: 2400000, SRID: geo.WebMercator}, "1"},
	} {
		if got := ids(geo.Query{BBox: &test.box}); got != test.want {
			t.Errorf("%s: %+v: %q, not %q", name, test.box, got, test.want)
		}
	}
	for text, want := range map[string]string{
		"S_INTERSECTS(geom,BBOX(-157,19,-155,21))":       "1",
		"NOT S_INTERSECTS(geom,BBOX(-180,0,-150,50))":    "2 4 5 6 7",
		"S_INTERSECTS(geom,LINESTRING(-175 0,-175 50))":  "3",
		"S_INTERSECTS(geom,LINESTRING(175 -50,175 -30))": "7",
	} {
		if got := ids(geo.Query{Where: Parsed(t, text)}); got != want {
			t.Errorf("%s: %s: %q, not %q", name, text, got, want)
		}
	}
	checkWidths(t, name, source, layer)
	// Zoom 2 has columns of 90 degrees.
	for column, want := range []string{"1 3 7", "6", "5 6", "2 3 4 7"} {
		var found []string
		for row := range 4 {
			encoded, err := source.(registry.Tiler).Tile(t.Context(), layer, geo.Tile{Matrix: 2, Row: row, Column: column, Name: "places", Limit: 100})
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			if len(encoded) == 0 {
				continue
			}
			for _, f := range tiles.Decode(t, encoded).Features {
				// The buffer around a tile repeats what is just beyond its edge.
				if slices.ContainsFunc(slices.Concat(f.Paths...), func(p [2]int64) bool { return min(p[0], p[1]) >= 0 && max(p[0], p[1]) < 4096 }) {
					found = append(found, fmt.Sprint(f.ID))
				}
			}
		}
		slices.Sort(found)
		if got := strings.Join(slices.Compact(found), " "); got != want {
			t.Errorf("%s: column %d has %q, not %q", name, column, got, want)
		}
	}
}

// Fiji returns features on both sides of the antimeridian, from 177 eastwards to -178.
func Fiji() []Row {
	return []Row{
		{ID: 1, Name: "west", Shape: "POINT(177 -18)"},
		{ID: 2, Name: "east", Shape: "POINT(-178 -19)"},
		{ID: 3, Name: "cut", Shape: "MULTILINESTRING((179 -17,180 -17),(-180 -17,-179 -16))"},
	}
}

// CheckExtent checks the longitudes of a layer's extent as the API shows it, to a tenth of a degree.
func CheckExtent(t *testing.T, name string, source registry.Source, layer *model.Layer, west, east float64) {
	t.Helper()
	found, err := source.(registry.Bounded).Extent(t.Context(), layer)
	box := geo.OnMap(found)
	if err != nil || box == nil || math.Abs(box.MinX-west) > 0.1 || math.Abs(box.MaxX-east) > 0.1 {
		t.Errorf("%s: the extent is %v, %v; want %v to %v", name, box, err, west, east)
	}
}
