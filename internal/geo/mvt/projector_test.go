package mvt

import (
	"fmt"
	"testing"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo"
)

// Data about the Pacific often has longitudes from 0 to 360, or from -360 to 0.
func TestGeometriesBeyondTheAntimeridianAreDrawnAtTheirPlace(t *testing.T) {
	const equatorMetres = 40_075_016.686
	// The tile of the whole world is 4,096 units wide, so 90°W is at 1,024 and 90°E at 3,072.
	places := map[float64]int64{-90: 1024, 270: 1024, 630: 1024, -450: 1024, 90: 3072, -270: 3072, -630: 3072, 450: 3072}
	for crs, perDegree := range map[string]float64{"degrees": 1, "metres": equatorMetres / 360} {
		for longitude, want := range places {
			corner := orb.Point{longitude * perDegree, 0}
			east := orb.Point{(longitude + 10) * perDegree, 0}
			north := orb.Point{(longitude + 10) * perDegree, 10 * perDegree}
			geometries := []orb.Geometry{corner, orb.LineString{corner, east}, orb.Polygon{{corner, east, north, corner}}}
			for _, geometry := range geometries {
				t.Run(fmt.Sprint(geometry.GeoJSONType(), " at ", longitude, " in ", crs), func(t *testing.T) {
					describe := func(*Tile, uint64, any) any { return nil }
					b := NewBuilder(geo.Tile{}, Source{Degrees: crs == "degrees", Wraps: 2, Describe: describe})
					b.Add(1, geometry)
					features := drawn(t, b)
					if len(features) != 1 || len(features[0].Paths) != 1 {
						t.Fatalf("got %v, want one feature with one part", features)
					}
					west := int64(Extent)
					for _, vertex := range features[0].Paths[0] {
						west = min(west, vertex[0])
					}
					if west != want {
						t.Errorf("its western end is at %d, want %d", west, want)
					}
				})
			}
		}
	}
}
