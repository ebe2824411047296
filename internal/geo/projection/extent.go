package projection

import (
	"math"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/envelope"
)

// Extent converts a box to longitude and latitude. The result contains everything in the box, and is slightly larger if
// the sides are curved. Across the antimeridian it continues beyond 180.
//
// The result is nil if a part of the box cannot be converted. convert converts points from the box's system
// to longitudes and latitudes, in place. It is not called for WGS 84 and Web Mercator.
func Extent(b geo.BBox, convert func([]orb.Point) bool) *geo.BBox {
	if parts, direct := Boxes(b, geo.WGS84); direct && len(parts) == 1 {
		return outwards(parts[0])
	}
	points := pointsIn(b)
	if !convert(points) {
		return nil
	}
	tight, ok := hull(points)
	if !ok {
		return nil
	}
	var narrow envelope.Builder
	narrow.AddGeometry(orb.MultiPoint(points))
	if box, _ := narrow.Bound(); box.Right()-box.Left() < 180-1e-6 {
		tight.MinX = box.Left()
		tight.MaxX = box.Right()
	}
	whole := enlarged(tight)
	// If the box contains a pole, the grid of points misses the extreme longitudes and latitudes.
	if tight.MaxX-tight.MinX >= 180-1e-6 {
		whole.MinX = min(whole.MinX, -180)
		whole.MaxX = max(whole.MaxX, 180)
		if tight.MinY < -45 {
			whole.MinY = -90
		}
		if tight.MaxY > 45 {
			whole.MaxY = 90
		}
	}
	if tight.MinX >= -180 && tight.MaxX <= 180 {
		whole.MinX = max(whole.MinX, -180)
		whole.MaxX = min(whole.MaxX, 180)
	}
	whole.MinY = max(whole.MinY, -90)
	whole.MaxY = min(whole.MaxY, 90)
	return outwards(whole)
}

// outwards rounds a box to nine decimals, as in written coordinates, so that it still contains coordinates after they are
// rounded.
func outwards(b geo.BBox) *geo.BBox {
	const decimals = 1e9
	return &geo.BBox{
		MinX: math.Floor(b.MinX*decimals) / decimals, MinY: math.Floor(b.MinY*decimals) / decimals,
		MaxX: math.Ceil(b.MaxX*decimals) / decimals, MaxY: math.Ceil(b.MaxY*decimals) / decimals, SRID: geo.WGS84,
	}
}
