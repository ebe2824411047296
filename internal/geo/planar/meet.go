package planar

import (
	"math"
	"slices"

	"github.com/paulmach/orb"
)

// Meets reports whether a geometry and the area have a point in common, boundaries included. A comparison of a coast with
// a line that zigzags across it can take minutes. Meets therefore calls ended from time to time, and stops when it returns
// true. The result is meaningless then.
//
// A geometry with a coordinate that is not finite meets nothing. Files have such coordinates, and so do positions that
// cannot be converted to another CRS. Such a feature is served without a geometry.
func (a *Area) Meets(geometry orb.Geometry, ended func() bool) bool {
	if hasNonFinite(geometry) {
		return false
	}
	if box, isBox := a.geometry.(orb.Bound); isBox {
		return Intersects(geometry, box)
	}
	c := &comparison{area: a, ended: ended}
	return c.meets(geometry)
}

// hasNonFinite reports whether a geometry has a coordinate that is not a finite number.
func hasNonFinite(geometry orb.Geometry) bool {
	switch g := geometry.(type) {
	case orb.Point:
		return !isFinite(g)
	case orb.MultiPoint:
		return slices.ContainsFunc(g, func(p orb.Point) bool { return !isFinite(p) })
	case orb.LineString:
		return hasNonFinite(orb.MultiPoint(g))
	case orb.MultiLineString:
		return anyOf(g, func(line orb.LineString) bool { return hasNonFinite(line) })
	case orb.Polygon:
		return anyOf(g, func(ring orb.Ring) bool { return hasNonFinite(orb.MultiPoint(ring)) })
	case orb.MultiPolygon:
		return anyOf(g, func(polygon orb.Polygon) bool { return hasNonFinite(polygon) })
	case orb.Collection:
		return anyOf(g, hasNonFinite)
	}
	return false
}

func isFinite(p orb.Point) bool { return !math.IsNaN((p[0] - p[0]) + (p[1] - p[1])) }

// comparison compares geometries with an area.
type comparison struct {
	area    *Area
	ended   func() bool
	pairs   int // pairs of sides that were compared since ended was called
	stopped bool
}

// pairsAtOnce is the number of pairs of sides that are compared between two calls of ended. They take much less than a
// millisecond.
const pairsAtOnce = 1 << 15

// goesOn counts pairs of sides, and reports whether to continue.
func (c *comparison) goesOn(pairs int) bool {
	c.pairs += pairs
	if c.pairs >= pairsAtOnce {
		c.pairs = 0
		c.stopped = c.stopped || c.ended()
	}
	return !c.stopped
}

func (c *comparison) meets(geometry orb.Geometry) bool {
	switch g := geometry.(type) {
	case orb.MultiPoint:
		return anyOf(g, func(part orb.Point) bool { return c.meets(part) })
	case orb.MultiLineString:
		return anyOf(g, func(part orb.LineString) bool { return c.meets(part) })
	case orb.MultiPolygon:
		return anyOf(g, func(part orb.Polygon) bool { return c.meets(part) })
	case orb.Collection:
		return anyOf(g, c.meets)
	case nil:
		return false
	}
	lines := linesOf(geometry)
	if len(lines) == 0 || !lineBound(lines[0]).Intersects(c.area.box) {
		return false
	}
	if anyOf(lines, c.lineMeets) {
		return true
	}
	// The boundaries do not touch. So one geometry is completely inside or completely outside the other, and any one
	// point shows which.
	return c.area.contains(lines[0][0]) || holds(geometry, c.area.sides[0].from)
}

// linesOf returns the lines of a geometry. A point becomes a line without length.
func linesOf(geometry orb.Geometry) []orb.LineString {
	var lines []orb.LineString
	switch g := geometry.(type) {
	case orb.Point:
		return []orb.LineString{{g, g}}
	case orb.LineString:
		lines = append(lines, g)
	case orb.Polygon:
		for _, ring := range g {
			lines = append(lines, orb.LineString(ring))
		}
	}
	if len(lines) > 0 && len(lines[0]) == 0 {
		return nil
	}
	return lines
}

// lineMeets compares each side of a line with the sides of the area that are near it.
func (c *comparison) lineMeets(line orb.LineString) bool {
	for i := 1; i < len(line) && !c.stopped; i++ {
		own := side{line[i-1], line[i]}
		if own.isApartFrom(&c.area.box) {
			continue
		}
		box := own.bound()
		meetsOrStops := func(others []side) bool {
			for j := range others {
				if !others[j].isApartFrom(&box) && own.crosses(&others[j]) {
					return true
				}
			}
			return !c.goesOn(len(others))
		}
		if c.area.anyLeaf(1, &box, meetsOrStops) {
			return true
		}
	}
	return false
}

// holds reports whether a polygon contains a point that is on none of its rings. That is so if a ray from the point
// crosses the rings an odd number of times.
func holds(geometry orb.Geometry, p orb.Point) bool {
	polygon, _ := geometry.(orb.Polygon)
	inside := false
	for _, ring := range polygon {
		for i := 1; i < len(ring); i++ {
			s := side{ring[i-1], ring[i]}
			inside = inside != s.crossesRay(p)
		}
	}
	return inside
}
