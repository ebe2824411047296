package projection

import (
	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo/cql"
)

// Filter converts the areas of a filter to another system, if the axes of both have the same directions everywhere.
// Otherwise it returns false, and the features must be converted instead, because it may not be possible to convert an
// area.
func Filter(f *cql.Filter, to int) (*cql.Filter, bool) {
	if f.EPSG == to || !f.HasAreas() {
		return f, true
	}
	transform, upright := between(f.EPSG, to)
	if !upright {
		return f, false
	}
	return f.In(to, func(area orb.Geometry) orb.Geometry {
		switch a := area.(type) {
		case orb.Bound:
			var image orb.Bound
			image.Min[0], image.Min[1] = transform(a.Min[0], a.Min[1])
			image.Max[0], image.Max[1] = transform(a.Max[0], a.Max[1])
			return image
		case orb.LineString:
			area = dense(a)
		case orb.Polygon:
			rings := make(orb.Polygon, len(a))
			for i, ring := range a {
				rings[i] = orb.Ring(dense(orb.LineString(ring)))
			}
			area = rings
		}
		return Geometry(area, transform)
	}), true
}

// dense divides the sides of a line into pieces, because a straight line of one system is curved in the other.
func dense(line orb.LineString) orb.LineString {
	const pieces = 16
	points := orb.LineString{line[0]}
	for i := 1; i < len(line); i++ {
		from := line[i-1]
		to := line[i]
		for piece := 1; piece < pieces; piece++ {
			share := float64(piece) / pieces
			points = append(points, orb.Point{from[0] + (to[0]-from[0])*share, from[1] + (to[1]-from[1])*share})
		}
		points = append(points, to)
	}
	return points
}
