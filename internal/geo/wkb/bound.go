package wkb

import (
	"math"

	"github.com/paulmach/orb"
)

// Bound returns the box around a geometry, or false if that is empty or malformed. Unlike Decode, it allocates nothing unless
// there are curves.
func Bound(geometry []byte) (orb.Bound, bool) {
	far := math.Inf(1)
	b := bounder{reader: reader{rest: geometry}, box: orb.Bound{Min: orb.Point{far, far}, Max: orb.Point{-far, -far}}}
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
			b.box.Min = orb.Point{min(b.box.Min[0], x), min(b.box.Min[1], y)}
			b.box.Max = orb.Point{max(b.box.Max[0], x), max(b.box.Max[1], y)}
		}
	}
}
