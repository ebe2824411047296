package pairing

import (
	"context"
	"math"
	"slices"

	"github.com/paulmach/orb"
	"github.com/paulmach/orb/planar"
)

// outlineDistance returns how far a vertex of one shape is at most from the outline of the other, in metres. That is their
// Hausdorff distance, measured at the vertices. Neither shape may be empty. The result is too small if the context ends.
func outlineDistance(ctx context.Context, a, b *shape) float64 {
	metres := planarDistance(ctx, a, b)
	if box := a.bound().Union(b.bound()); box.Right()-box.Left() > 180 { // the shorter way may cross the antimeridian
		return min(metres, planarDistance(ctx, a.onPacificMap(), b.onPacificMap()))
	}
	return metres
}

// onPacificMap returns a copy of a shape in which the parts of the western hemisphere lie beyond 180°.
func (s *shape) onPacificMap() *shape {
	moved := &shape{parts: s.parts, positions: slices.Clone(s.positions)}
	for _, p := range s.parts {
		for i := p.start; i < p.end && s.positions[p.start][0] < 0; i++ {
			moved.positions[i][0] += 360
		}
	}
	return moved
}

func planarDistance(ctx context.Context, a, b *shape) float64 {
	stretch := math.Cos(a.bound().Center()[1] * math.Pi / 180)
	first := newOutline(a, stretch)
	second := newOutline(b, stretch)
	squared := first.farthestFrom(ctx, second, 0)
	squared = second.farthestFrom(ctx, first, squared)
	return min(math.Sqrt(squared)*oneDegree, math.Pi*orb.EarthRadius)
}

// outline has the segments of a shape in a plane. Each vertex begins a segment, so the last one of a part has no length.
type outline struct {
	points []orb.Point
	parts  []part
	isLast []bool // by vertex
	// starts has the first vertex of each part, by its position.
	starts map[orb.Point]int
	// tree is built by the first search.
	tree     segmentTree
	searches int
}

// newOutline multiplies longitudes by stretch.
func newOutline(s *shape, stretch float64) *outline {
	o := &outline{
		points: make([]orb.Point, len(s.positions)), parts: s.parts, isLast: make([]bool, len(s.positions)),
		starts: make(map[orb.Point]int, len(s.parts)),
	}
	for i, p := range s.positions {
		o.points[i] = orb.Point{p[0] * stretch, p[1]}
	}
	for _, p := range s.parts {
		o.isLast[p.end-1] = true
		o.starts[o.points[p.start]] = p.start
	}
	return o
}

// distanceTo returns the squared distance from a point to the segment that begins at a vertex.
func (o *outline) distanceTo(p orb.Point, segment int) float64 {
	end := segment + 1
	if o.isLast[segment] {
		end = segment
	}
	return planar.DistanceFromSegmentSquared(o.points[segment], o.points[end], p)
}

// farthestFrom returns the largest squared distance of a vertex from another outline, or known if that is larger.
//
// A vertex cannot raise the result if any segment is within the distance that is known. Two versions of a geometry run side
// by side, so such a segment is usually next to that of the previous vertex, and only the other vertices need a search.
func (o *outline) farthestFrom(ctx context.Context, other *outline, known float64) float64 {
	probed := false
	at := 0 // the segment of the previous vertex
	for _, part := range o.parts {
		if start, shared := other.starts[o.points[part.start]]; shared { // the parts may have another order
			at = start
		}
		for _, p := range o.points[part.start:part.end] {
			var isNear bool
			at, isNear = other.follow(p, at, known)
			if isNear {
				continue
			}
			if ctx.Err() != nil {
				return known
			}
			if !probed {
				known = o.probe(other, known)
				probed = true
			}
			found := other.nearest(p, known)
			at = found.segment
			known = max(known, found.distance)
		}
	}
	return known
}

// outlineProbes is the number of vertices from all over an outline that are tried first. Without them, a distance that grows along
// the outline would take a full search for each vertex.
const outlineProbes = 64

// probe is farthestFrom for a few vertices.
func (o *outline) probe(other *outline, known float64) float64 {
	stride := len(o.points) / outlineProbes
	for i := 0; stride > 0 && i < len(o.points); i += stride {
		known = max(known, other.nearest(o.points[i], known).distance)
	}
	return known
}

// follow looks for a segment within a squared distance of a point, among the neighbours of another segment.
func (o *outline) follow(p orb.Point, from int, within float64) (segment int, found bool) {
	for _, step := range [...]int{1, 0, -1, 2, -2} { // a ring may run the other way, or lose a vertex
		segment = from + step
		if segment >= 0 && segment < len(o.points) && o.distanceTo(p, segment) <= within {
			return segment, true
		}
	}
	return from, false
}

// nearest returns the segment that is nearest to a point, or any whose squared distance is at most enough.
func (o *outline) nearest(p orb.Point, enough float64) hit {
	if o.tree == nil {
		o.tree = newSegmentTree(o)
	}
	o.searches++
	return o.search(p, 0, hit{distance: math.Inf(1)}, enough)
}
