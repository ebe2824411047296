package pairing

import (
	"math"
	"slices"

	"github.com/paulmach/orb"
	"github.com/paulmach/orb/planar"
)

// outlineDistance returns how far a vertex of one shape is at most from the outline of the other, in metres. That is their
// Hausdorff distance, measured at the vertices. Neither shape may be empty.
func outlineDistance(a, b *shape) float64 {
	metres := planarDistance(a, b)
	if box := a.bound().Union(b.bound()); box.Right()-box.Left() > 180 { // the shorter way may cross the antimeridian
		return min(metres, planarDistance(a.onPacificMap(), b.onPacificMap()))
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

func planarDistance(a, b *shape) float64 {
	stretch := math.Cos(a.bound().Center()[1] * math.Pi / 180)
	first, second := newOutline(a, stretch), newOutline(b, stretch)
	squared := first.farthestFrom(second, 0)
	squared = second.farthestFrom(first, squared)
	return min(math.Sqrt(squared)*oneDegree, math.Pi*orb.EarthRadius)
}

// leafSegments is the number of segments that share a box.
const leafSegments = 8

// outline has the segments of a shape in a plane, and a binary tree of boxes around them. Segments that follow each other
// are close, so they need no sorting.
type outline struct {
	segments [][2]orb.Point
	// boxes has the root at 1, and the children of n at 2n and 2n+1. Its second half are the leaves.
	boxes []orb.Bound
}

// newOutline multiplies longitudes by stretch. Each vertex begins a segment, so the last one of a part has no length.
func newOutline(s *shape, stretch float64) outline {
	o := outline{segments: make([][2]orb.Point, 0, len(s.positions))}
	for _, p := range s.parts {
		for i := p.start; i < p.end; i++ {
			from, to := s.positions[i], s.positions[min(i+1, p.end-1)]
			o.segments = append(o.segments, [2]orb.Point{{from[0] * stretch, from[1]}, {to[0] * stretch, to[1]}})
		}
	}
	leaves := (len(o.segments) + leafSegments - 1) / leafSegments
	o.boxes = make([]orb.Bound, 2*leaves)
	for node := len(o.boxes) - 1; node > 0; node-- {
		if node < leaves {
			o.boxes[node] = o.boxes[2*node].Union(o.boxes[2*node+1])
			continue
		}
		segments := o.segmentsOf(node)
		o.boxes[node] = segments[0][0].Bound()
		for _, segment := range segments {
			o.boxes[node] = o.boxes[node].Extend(segment[0]).Extend(segment[1])
		}
	}
	return o
}

func (o outline) segmentsOf(leaf int) [][2]orb.Point {
	start := (leaf - len(o.boxes)/2) * leafSegments
	return o.segments[start:min(start+leafSegments, len(o.segments))]
}

// farthestFrom returns the largest squared distance of a vertex from another outline, or known if that is larger.
func (o outline) farthestFrom(other outline, known float64) float64 {
	// A few vertices from all over the outline come first. Most searches then end at the first segment that they try.
	const probes = 64
	for _, stride := range []int{len(o.segments) / probes, 1} {
		for i := 0; stride > 0 && i < len(o.segments); i += stride {
			known = max(known, other.nearest(o.segments[i][0], 1, math.Inf(1), known))
		}
	}
	return known
}

// nearest returns the squared distance from a point to the segments below a node, or best if that is less. It stops
// searching once the distance is at most enough.
func (o outline) nearest(p orb.Point, node int, best, enough float64) float64 {
	if best <= enough || squaredDistanceToBox(p, o.boxes[node]) >= best {
		return best
	}
	if node >= len(o.boxes)/2 {
		for _, segment := range o.segmentsOf(node) {
			best = min(best, planar.DistanceFromSegmentSquared(segment[0], segment[1], p))
		}
		return best
	}
	near, far := 2*node, 2*node+1
	if squaredDistanceToBox(p, o.boxes[far]) < squaredDistanceToBox(p, o.boxes[near]) {
		near, far = far, near
	}
	best = o.nearest(p, near, best, enough)
	return o.nearest(p, far, best, enough)
}

func squaredDistanceToBox(p orb.Point, box orb.Bound) float64 {
	x := max(box.Min[0]-p[0], 0, p[0]-box.Max[0])
	y := max(box.Min[1]-p[1], 0, p[1]-box.Max[1])
	return x*x + y*y
}
