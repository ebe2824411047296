package planar

import (
	"math"
	"math/big"

	"github.com/paulmach/orb"
)

// Meet reports whether a geometry and an area have a point in common, boundaries included. The area is an orb.Bound,
// Point, LineString or Polygon. A comparison of a coast with a long line can take minutes. Meet therefore calls ended
// from time to time, and stops when it returns true. The result is meaningless then.
//
// A geometry with a coordinate that is not finite meets nothing. Files have such coordinates, and so do positions that
// cannot be converted to another reference system. Such a feature is served without a geometry.
func Meet(geometry, area orb.Geometry, ended func() bool) bool {
	if hasNonFinite(geometry) {
		return false
	}
	if box, isBox := area.(orb.Bound); isBox {
		return Intersects(geometry, box)
	}
	c := &comparison{area: area, others: linesOf(area), box: area.Bound(), ended: ended}
	return c.meets(geometry)
}

// hasNonFinite reports whether a geometry has a coordinate that is not a finite number.
func hasNonFinite(geometry orb.Geometry) bool {
	switch g := geometry.(type) {
	case orb.Point:
		return math.IsNaN(g[0]-g[0]) || math.IsNaN(g[1]-g[1])
	case orb.MultiPoint:
		return anyOf(g, func(p orb.Point) bool { return hasNonFinite(p) })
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

// comparison compares geometries with an area.
type comparison struct {
	area    orb.Geometry
	others  []orb.LineString // lines of the area
	box     orb.Bound        // box around the area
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
	if !geometry.Bound().Intersects(c.box) { // the bound of nothing intersects no other
		return false
	}
	for _, line := range lines {
		for _, other := range c.others {
			if c.linesMeet(line, other) {
				return true
			}
		}
	}
	// The boundaries do not touch. So one geometry is completely inside or completely outside the other, and any one
	// point shows which.
	return holds(geometry, c.others[0][0]) || holds(c.area, lines[0][0])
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

// linesMeet compares each side of a line with each side of the other. It skips sides outside the box, which contains the
// other line.
func (c *comparison) linesMeet(line, other orb.LineString) bool {
	for i := 1; i < len(line) && !c.stopped; i++ {
		a, b := line[i-1], line[i]
		if !near(a, b, c.box.Min, c.box.Max) {
			continue
		}
		if !c.goesOn(len(other)) {
			return false
		}
		for j := 1; j < len(other); j++ {
			if sidesMeet(a, b, other[j-1], other[j]) {
				return true
			}
		}
	}
	return false
}

// near reports whether the boxes around two pairs of points intersect.
func near(a, b, c, d orb.Point) bool {
	return min(a[0], b[0]) <= max(c[0], d[0]) && min(c[0], d[0]) <= max(a[0], b[0]) &&
		min(a[1], b[1]) <= max(c[1], d[1]) && min(c[1], d[1]) <= max(a[1], b[1])
}

// sidesMeet reports whether two sides intersect. They do if the boxes around them intersect, and each side has its ends
// on different sides of the other, or on it.
func sidesMeet(a, b, c, d orb.Point) bool {
	return near(a, b, c, d) && orientation(a, b, c)*orientation(a, b, d) <= 0 && orientation(c, d, a)*orientation(c, d, b) <= 0
}

// orientation returns 1 if c is to the left of the line from a to b, -1 if it is to the right, and 0 if it is on the line. If
// rounding could change the sign, it computes exactly (the bound is from Shewchuk, 1997).
func orientation(a, b, c orb.Point) int {
	const bound = 3.3306690738754716e-16
	left, right := (a[0]-c[0])*(b[1]-c[1]), (a[1]-c[1])*(b[0]-c[0])
	if difference := left - right; math.Abs(difference) > bound*(math.Abs(left)+math.Abs(right)) {
		if difference > 0 {
			return 1
		}
		return -1
	}
	if left == 0 && right == 0 && (a == c || b == c || a == b) {
		return 0
	}
	const precision = 1024 // bits, enough for all realistic coordinates
	minus := func(x, y float64) *big.Float {
		return new(big.Float).SetPrec(precision).Sub(big.NewFloat(x), big.NewFloat(y))
	}
	times := func(x, y *big.Float) *big.Float { return new(big.Float).SetPrec(precision).Mul(x, y) }
	return times(minus(a[0], c[0]), minus(b[1], c[1])).Cmp(times(minus(a[1], c[1]), minus(b[0], c[0])))
}

// holds reports whether a polygon contains a point that is on none of its rings. That is so if a ray from the point
// crosses the rings an odd number of times.
func holds(geometry orb.Geometry, p orb.Point) bool {
	polygon, _ := geometry.(orb.Polygon)
	inside := false
	for _, ring := range polygon {
		for i := 1; i < len(ring); i++ {
			a, b := ring[i-1], ring[i]
			if (a[1] > p[1]) == (b[1] > p[1]) {
				continue
			}
			if (orientation(a, b, p) > 0) == (b[1] > a[1]) {
				inside = !inside
			}
		}
	}
	return inside
}
