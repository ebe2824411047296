package pairing

import (
	"bytes"
	"context"
	"math"
	"slices"
)

// GeometryKind says in which way a geometry differs from its earlier version.
type GeometryKind int

// The kinds of GeometryChange. Those up to LineReversed, and some of Rounding, count as moved.
const (
	GeometryLost GeometryKind = iota
	GeometryGained
	Shift
	Reshape
	HeightChange // nothing else changes
	LineReversed
	Rounding      // to five decimals or more
	RingsReversed // they run the other way, or begin at another vertex
	TypeChange    // such as from Polygon to MultiPolygon, with the same parts
)

// GeometryChange describes how a geometry differs from its earlier version.
type GeometryChange struct {
	Kind GeometryKind
	// Size is how far a Shift goes or the outline of a Reshape moves, in metres. For a HeightChange it is the largest
	// difference, in the unit of the file. Otherwise it is 0.
	Size float64
}

// describeShapes classifies two geometries that are not identical. It may overwrite their heights.
func describeShapes(ctx context.Context, a, b *shape) GeometryChange {
	switch {
	case b.empty():
		return GeometryChange{Kind: GeometryLost}
	case a.empty():
		return GeometryChange{Kind: GeometryGained}
	case a.equal(b):
		return GeometryChange{Kind: describeEqualShapes(a, b)}
	case b.isRoundingOf(a):
		return GeometryChange{Kind: Rounding}
	case b.isReversalOf(a):
		return GeometryChange{Kind: LineReversed}
	}
	height := removeHeights(a, b)
	switch {
	case a.equal(b):
		return GeometryChange{Kind: HeightChange, Size: height}
	case len(a.positions)+len(b.positions) > 2 && reshaped(a, b):
		return GeometryChange{Kind: Reshape, Size: outlineDistance(ctx, a, b)}
	}
	return GeometryChange{Kind: Shift, Size: distance(a.centre(), b.centre())}
}

// describeEqualShapes is for shapes that are the same within the tolerance.
func describeEqualShapes(a, b *shape) GeometryKind {
	inOrder := slices.EqualFunc(a.positions, b.positions, func(p, q position) bool { return within(p.point(), q.point(), tolerance) })
	switch {
	case !inOrder:
		return RingsReversed
	case !bytes.Equal(a.typeName, b.typeName):
		return TypeChange
	}
	return Rounding
}

// isRoundingOf reports whether a shape is another one with five decimals, which moves a vertex by up to 80 cm.
func (s *shape) isRoundingOf(exact *shape) bool {
	const steps = 1e5 // in a degree
	hasMoreDecimals := func(p position) bool {
		return math.Abs(math.Remainder(p[0]*steps, 1))+math.Abs(math.Remainder(p[1]*steps, 1)) > 1e-6
	}
	return !slices.ContainsFunc(s.positions, hasMoreDecimals) && exact.congruent(s, [2]float64{}, 0.5/steps+1e-12)
}

// isReversalOf reports whether two shapes differ only in the direction of lines.
func (s *shape) isReversalOf(other *shape) bool {
	if !slices.Equal(s.parts, other.parts) {
		return false
	}
	for _, p := range s.parts {
		a := s.positions[p.start:p.end]
		b := other.positions[p.start:p.end]
		if slices.Equal(a, b) {
			continue
		}
		for i := range a {
			if a[i] != b[len(b)-1-i] {
				return false
			}
		}
	}
	return true
}

// removeHeights sets the heights of two shapes to 0, and returns the largest difference between those of the same vertex.
func removeHeights(a, b *shape) (largest float64) {
	for i := range min(len(a.positions), len(b.positions)) {
		largest = max(largest, math.Abs(a.positions[i][2]-b.positions[i][2]))
	}
	for _, s := range []*shape{a, b} {
		for i := range s.positions {
			s.positions[i][2] = 0
		}
	}
	return largest
}

// GeometryChangeOf describes the geometries of a difference that is Moved or Rounded. It does so once for each pair, because
// that takes long for large ones. The result is meaningless if the context ends.
func (r *Result) GeometryChangeOf(ctx context.Context, d Difference) GeometryChange {
	m := r.matcher
	i, j := m.featuresOf(d)
	if r.described == nil {
		r.described = make([]description, len(m.next.Rows))
	}
	if known := r.described[j]; known.done {
		return GeometryChange{Kind: GeometryKind(known.kind), Size: known.size}
	}
	a := m.old.geometry(i)
	b := m.next.geometry(j)
	if a.hasHeights() || b.hasHeights() { // they are overwritten, so the shapes must be read again
		m.old.shapeOf = none
		m.next.shapeOf = none
	}
	change := describeShapes(ctx, a, b)
	r.described[j] = description{size: change.Size, kind: uint8(change.Kind), done: ctx.Err() == nil}
	return change
}

// description is a GeometryChange in 16 bytes, or the lack of one.
type description struct {
	size float64
	kind uint8
	done bool
}

func (s *shape) hasHeights() bool {
	return slices.ContainsFunc(s.positions, func(p position) bool { return p[2] != 0 })
}
