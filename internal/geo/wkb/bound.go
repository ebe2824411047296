package wkb

import (
	"math"

	"github.com/paulmach/orb"
)

// Bound returns the box around a geometry, or false if that is empty or malformed. Unlike Decode, it allocates nothing unless
// there are curves.
func Bound(geometry []byte) (orb.Bound, bool) {
	b := bounder{rest: geometry, box: EmptyBound()}
	b.geometry(0)
	if b.curved {
		lines, err := linear(geometry)
		if err != nil {
			return orb.Bound{}, false
		}
		return Bound(lines)
	}
	return b.box, b.err == nil && len(b.rest) == 0 && !b.box.IsEmpty()
}

// EmptyBound returns the box of an empty geometry. Min is +Inf and Max is -Inf, so its Union with a box is that box.
func EmptyBound() orb.Bound {
	return orb.Bound{Min: orb.Point{math.Inf(1), math.Inf(1)}, Max: orb.Point{math.Inf(-1), math.Inf(-1)}}
}

// Union returns the box around a and b. Unlike with orb.Bound.Union, either may be EmptyBound.
func Union(a, b orb.Bound) orb.Bound {
	return orb.Bound{
		Min: orb.Point{min(a.Min[0], b.Min[0]), min(a.Min[1], b.Min[1])},
		Max: orb.Point{max(a.Max[0], b.Max[0]), max(a.Max[1], b.Max[1])},
	}
}

// bounder reads well-known binary, and extends a box by each position.
type bounder struct {
	reader

	box orb.Bound
}

func (b *bounder) geometry(depth int) {
	h := b.header()
	if depth > maxDepth {
		b.fail("more than %d collections inside each other", maxDepth)
	}
	if b.err != nil {
		return
	}
	switch h.kind {
	case point:
		b.positions(h, 1)
	case lineString:
		b.positions(h, b.count(8*h.dimensions))
	case polygon, triangle:
		for range b.count(4) {
			b.positions(h, b.count(8*h.dimensions))
		}
	case multiPoint, multiLineString, multiPolygon, collection, polyhedralSurface, tin:
		for range b.count(5) {
			b.geometry(depth + 1)
		}
	default:
		b.curved = b.curved || h.kind.isCurved()
		b.fail("type %d has no GeoJSON form", h.kind)
	}
}

func (b *bounder) positions(h header, count int) {
	for range count {
		x, y, _ := b.position(h)
		if !math.IsNaN(x) && !math.IsNaN(y) { // as in an empty point
			b.box = Union(b.box, orb.Point{x, y}.Bound())
		}
	}
}
