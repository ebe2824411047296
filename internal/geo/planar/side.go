package planar

import "github.com/paulmach/orb"

// side is the line between two consecutive positions.
type side struct{ from, to orb.Point }

func (s *side) bound() orb.Bound {
	return orb.Bound{
		Min: orb.Point{min(s.from[0], s.to[0]), min(s.from[1], s.to[1])},
		Max: orb.Point{max(s.from[0], s.to[0]), max(s.from[1], s.to[1])},
	}
}

// isApartFrom reports whether the box around the side misses another one.
func (s *side) isApartFrom(box *orb.Bound) bool {
	return (s.from[0] < box.Min[0] && s.to[0] < box.Min[0]) || (s.from[0] > box.Max[0] && s.to[0] > box.Max[0]) ||
		(s.from[1] < box.Min[1] && s.to[1] < box.Min[1]) || (s.from[1] > box.Max[1] && s.to[1] > box.Max[1])
}

// separates reports whether two points are on different sides of the line through s, or one is on it.
func (s *side) separates(p, q orb.Point) bool {
	return orientation(s.from, s.to, p)*orientation(s.from, s.to, q) <= 0
}

// crosses reports whether two sides whose boxes intersect have a point in common.
func (s *side) crosses(other *side) bool {
	return s.separates(other.from, other.to) && other.separates(s.from, s.to)
}

// meetsBox reports whether the side has a point in common with a box.
func (s *side) meetsBox(box *orb.Bound) bool {
	if s.isApartFrom(box) {
		return false
	}
	// Only the two corners that are farthest from the line count.
	if rises := (s.from[0] < s.to[0]) == (s.from[1] < s.to[1]); rises {
		return s.separates(box.LeftTop(), box.RightBottom())
	}
	return s.separates(box.Min, box.Max)
}

// crossesRay reports whether the side crosses the ray from a point to the east.
func (s *side) crossesRay(p orb.Point) bool {
	if (s.from[1] > p[1]) == (s.to[1] > p[1]) {
		return false
	}
	return (orientation(s.from, s.to, p) > 0) == (s.to[1] > s.from[1])
}

// lineBound is several times as fast as the method Bound. The line must have a position.
func lineBound(line orb.LineString) orb.Bound {
	west := line[0][0]
	south := line[0][1]
	east := west
	north := south
	for i := range line {
		west = min(west, line[i][0])
		east = max(east, line[i][0])
		south = min(south, line[i][1])
		north = max(north, line[i][1])
	}
	return orb.Bound{Min: orb.Point{west, south}, Max: orb.Point{east, north}}
}
