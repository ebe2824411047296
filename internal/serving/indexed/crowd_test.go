package indexed

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/test/lib/tiles"
)

func TestCrowdedTiles(t *testing.T) {
	for kind, shape := range map[string]string{
		"Point":      `"Point","coordinates":[%[1]f,%[2]f]`,
		"LineString": `"LineString","coordinates":[[%[1]f,%[2]f],[%[3]f,%[4]f]]`,
		"Polygon":    `"Polygon","coordinates":[[[%[1]f,%[2]f],[%[3]f,%[2]f],[%[3]f,%[4]f],[%[1]f,%[4]f],[%[1]f,%[2]f]]]`,
	} {
		t.Run(kind, func(t *testing.T) {
			var features []string
			for _, place := range tiles.Crowd() {
				const half = 5e-6
				features = append(features, fmt.Sprintf(`{"type":"Feature","id":%d,"properties":{"kind":%q},"geometry":{"type":`, place.ID, place.Kind)+
					fmt.Sprintf(shape, place.Lon, place.Lat, place.Lon+half, place.Lat+half)+"}}")
			}
			d, _ := testDriver(t, map[string]string{"crowd.geojson": `{"type":"FeatureCollection","features":[` + strings.Join(features, ",") + "]}"})
			source := open(t, d, "crowd.geojson")
			tiles.CheckCrowd(t, kind, func(matrix, row, column int, kind string) []byte {
				tile := geo.Tile{Matrix: matrix, Row: row, Column: column, Name: "crowd", Limit: tiles.CrowdLimit}
				if kind != "" {
					tile.Query.Where = &cql.Filter{Root: &cql.Comparison{Property: "kind", Type: "string", Operator: cql.Equal, Value: kind}, EPSG: geo.WGS84}
				}
				drawn, err := source.(registry.Tiler).Tile(t.Context(), &model.Layer{ID: "crowd"}, tile)
				if err != nil {
					t.Fatal(err)
				}
				return drawn
			})
		})
	}
}

// A tile has the properties that the layer shows, and no others.
func TestPropertiesInTiles(t *testing.T) {
	d, _ := testDriver(t, map[string]string{"staff.geojson": `{"type":"FeatureCollection","features":[{"type":"Feature","id":1,
		"properties":{"salary":77001,"name":"x","tags":["a"],"none":null},"geometry":{"type":"Point","coordinates":[1,1]}}]}`})
	source := open(t, d, "staff.geojson")
	for want, properties := range map[string][]model.Property{
		"map[name:x]":                         {{Name: "name", Type: "string"}, {Name: "none", Type: "string"}},
		`map[name:x salary:77001 tags:["a"]]`: nil,
	} {
		drawn, err := source.(registry.Tiler).Tile(t.Context(), &model.Layer{ID: "staff", Properties: properties}, geo.Tile{Name: "staff", Limit: 10})
		if err != nil {
			t.Fatal(err)
		}
		if features := tiles.Decode(t, drawn).Features; len(features) != 1 || fmt.Sprint(features[0].Tags) != want {
			t.Errorf("%v, not %s", features, want)
		}
	}
}

// Areas in a system that is not known here select nothing by chance.
func TestFilterInAnUnknownSystem(t *testing.T) {
	d, _ := testDriver(t, map[string]string{"f.geojson": collection(goodFeature)})
	where, err := cql.ParseText("S_INTERSECTS(geometry,POINT(1 2))", cql.Schema{Geometry: "geometry", EPSG: 2})
	if err != nil {
		t.Fatal(err)
	}
	_, err = open(t, d, "f.geojson").Query(t.Context(), &model.Layer{}, geo.Query{Limit: 1, Where: where}, func([]byte) error { return nil })
	if !errors.Is(err, geo.ErrCRS) {
		t.Error(err)
	}
}
