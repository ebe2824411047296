package projection

import (
	"math/rand/v2"
	"testing"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo"
)

// An extent contains every point of the original box, also around a pole and across the antimeridian.
func TestExtentHoldsAll(t *testing.T) {
	for _, c := range []struct {
		name string
		box  geo.BBox
	}{
		{"degrees", geo.BBox{MinX: -180, MinY: -90, MaxX: 180, MaxY: 90}},
		{"mercator", geo.BBox{MinX: -2e7, MinY: -3e6, MaxX: 1e6, MaxY: 5e6, SRID: geo.WebMercator}},
		{"utm", geo.BBox{MinX: 2e5, MinY: 1e6, MaxX: 8e5, MaxY: 6e6, SRID: 32633}},
		{"utm across the antimeridian", geo.BBox{MinX: 3e5, MinY: 5e6, MaxX: 9e5, MaxY: 7e6, SRID: 32660}},
		{"around the south pole", geo.BBox{MinX: -3e6, MinY: -1e5, MaxX: 2e5, MaxY: 4e6, SRID: 3031}},
	} {
		t.Run(c.name, func(t *testing.T) {
			unwrapped, known := Between(c.box.EPSG(), geo.WGS84)
			if !known {
				t.Fatal("the system is not known")
			}
			transform := func(x, y float64) (float64, float64) { // the same conversion as in PROJ
				lon, lat := unwrapped(x, y)
				if lon > 180 {
					lon -= 360
				}
				return lon, lat
			}
			extent := Extent(c.box, func(points []orb.Point) bool {
				for i, p := range points {
					points[i][0], points[i][1] = transform(p[0], p[1])
				}
				return true
			})
			if extent == nil || extent.MinX < -180 || extent.MaxX > 190 || extent.MinY < -90 || extent.MaxY > 90 {
				t.Fatalf("extent %v", extent)
			}
			if c.box.SRID == 32660 && extent.MaxX-extent.MinX > 15 {
				t.Errorf("600 km have the extent %v", extent)
			}
			random := rand.New(rand.NewPCG(1, 2))
			for range 20000 {
				x := c.box.MinX + random.Float64()*(c.box.MaxX-c.box.MinX)
				y := c.box.MinY + random.Float64()*(c.box.MaxY-c.box.MinY)
				lon, lat := transform(x, y)
				if lon < extent.MinX {
					lon += 360
				}
				if lon < extent.MinX || lon > extent.MaxX || lat < extent.MinY || lat > extent.MaxY {
					t.Fatalf("%v %v is at %v %v, outside of %v", x, y, lon, lat, *extent)
				}
			}
		})
	}
}
