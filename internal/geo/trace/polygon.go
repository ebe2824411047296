package trace

import (
	"cmp"
	"math"
	"slices"

	"github.com/paulmach/orb"
	"github.com/paulmach/orb/planar"
)

// polygon is a shell, followed by its holes.
type polygon []path

// polygon returns several parts only if it has to cut the polygon.
func (t *tracer) polygon(text []byte) []polygon {
	rings := each(text, func(ring []byte) path { return each(ring, parsePosition) })
	rings = slices.DeleteFunc(rings, func(ring path) bool { return len(ring) < 4 })
	for i := range rings {
		rings[i] = t.ring(rings[i], i == 0)
	}
	if len(rings) == 0 {
		return []polygon{rings}
	}
	shell := rings[0]
	box := shell.moveEastOf(-180)
	if circlesPole := math.Abs(shell.last()[0]-shell[0][0]) > 180; circlesPole || box.Right() > maxLongitude {
		return t.cutOpen(rings)
	}
	for _, ring := range rings {
		ring.moveEastOf(box.Left())
		ring[len(ring)-1] = ring[0]
	}
	if t.alwaysCuts && LeavesMap(box) {
		// The pieces of a ring that crosses itself may not fit together. Such a polygon stays whole.
		parts := t.cutOpen(rings)
		area := signedArea(rings)
		if math.Abs(signedArea(parts...)-area) < 1e-4*area {
			return parts
		}
	}
	return []polygon{rings}
}

// ring converts a ring so that the polygon lies to its left. If it goes around a pole, it ends one turn from its start.
func (t *tracer) ring(projected path, isShell bool) path {
	if isCounterclockwise := projected.ring().Orientation() == orb.CCW; isCounterclockwise != isShell {
		slices.Reverse(projected)
	}
	pole := slices.IndexFunc(projected, t.isPole)
	if pole < 0 {
		return t.follow(projected)
	}
	// A sector runs from the pole to the pole, and returns along the edge of the map.
	ring := t.follow(slices.Concat(projected[pole:], projected[1:pole+1]))
	return append(ring, ring[0])
}

// cutOpen cuts the rings of a polygon at the antimeridian, and closes the pieces along the edges of the map.
func (t *tracer) cutOpen(rings []path) []polygon {
	var arcs, holes []path
	for _, ring := range rings {
		pieces := cut(ring, firstTurn(ring))
		if len(pieces) == 1 {
			holes = append(holes, pieces[0])
			continue
		}
		pieces[0] = slices.Concat(pieces[len(pieces)-1], pieces[0][1:]) // they meet at the ring's first vertex
		arcs = append(arcs, pieces[:len(pieces)-1]...)
	}
	if t.alwaysCuts {
		if len(arcs) == 0 { // the polygon is close to the antimeridian, but on one side of it
			return []polygon{holes}
		}
		arcs = splitAtSides(arcs)
	}
	shells := join(arcs)
	// The longest shell comes last, and gets the remaining holes without a search.
	slices.SortStableFunc(shells, func(a, b path) int { return len(a) - len(b) })
	var parts []polygon
	for i, shell := range shells {
		part := polygon{shell}
		outline := shell.ring()
		holes = slices.DeleteFunc(holes, func(hole path) bool {
			isInside := i == len(shells)-1 || planar.RingContains(outline, hole[0].point())
			if isInside {
				part = append(part, append(hole[:len(hole)-1], hole[0]))
			}
			return isInside
		})
		parts = append(parts, part)
	}
	return parts
}

// splitAtSides drops the edges of arcs that run along a side of the map. join restores those that bound a part, and the
// others would be spikes.
func splitAtSides(arcs []path) (split []path) {
	for _, arc := range arcs {
		start := 0
		for i := 1; i < len(arc); i++ {
			if math.Abs(arc[i][0]) == 180 && arc[i][0] == arc[i-1][0] {
				split = append(split, arc[start:i])
				start = i
			}
		}
		split = append(split, arc[start:])
	}
	return slices.DeleteFunc(split, func(arc path) bool { return len(arc) < 2 })
}

// signedArea returns the area of polygons, in which clockwise rings count as negative.
func signedArea(parts ...polygon) (area float64) {
	for _, ring := range slices.Concat(parts...) {
		area += planar.Area(ring.ring())
	}
	return area
}

// firstTurn returns the turn of a ring's first vertex, which is reached from its last ones.
func firstTurn(ring path) (turn float64) {
	for _, p := range ring {
		turn = turnOf(p, turn)
	}
	return turn - 360*math.Round((ring.last()[0]-ring[0][0])/360)
}

// join makes shells of arcs that begin and end on the sides of the map. From the end of an arc, a shell follows the edge
// of the map counterclockwise to the next start of an arc.
func join(arcs []path) (shells []path) {
	along := func(p position) float64 { // up the eastern side, and then down the western one
		if p[0] > 0 {
			return p[1]
		}
		return 360 - p[1]
	}
	slices.SortStableFunc(arcs, func(a, b path) int { return cmp.Compare(along(a[0]), along(b[0])) })
	used := make([]bool, len(arcs))
	for next := range arcs {
		var shell path
		for !used[next] {
			used[next] = true
			shell = append(shell, arcs[next]...)
			end := shell.last()
			next, _ = slices.BinarySearchFunc(arcs, along(end), func(arc path, at float64) int { return cmp.Compare(along(arc[0]), at) })
			next %= len(arcs)
			if arcs[next][0][0] != end[0] { // the way to the other side leads along a pole
				pole := math.Copysign(90, end[0])
				shell = append(shell, end.at(end[0], pole), end.at(-end[0], pole))
			}
		}
		if shell != nil {
			shells = append(shells, append(shell, shell[0]))
		}
	}
	return shells
}
