// Package envelope finds the extent of geometries in degrees that may lie on both sides of the antimeridian.
//
// The usual box around Fiji runs from -180 to 180, and its middle is in the Atlantic. On a Pacific-centred map, with
// longitudes from 0 to 360, the same islands lie between 177 and 182. That box is used if it fits into a hemisphere
// and the usual one does not. A worldwide layer therefore keeps its usual box, wherever its widest gap happens to be.
package envelope

import (
	"math"

	"github.com/paulmach/orb"
)

// IsWide reports whether a box is wider than a hemisphere, so that its contents may have a narrower one.
func IsWide(box orb.Bound) bool { return box.Right()-box.Left() > 180 }

// Builder accumulates an extent in constant memory. The zero value is empty.
type Builder struct {
	usual, pacific orb.Bound
	started        bool
}

// AddBox adds everything within a box. It ignores an empty one.
func (b *Builder) AddBox(box orb.Bound) {
	if box.IsEmpty() {
		return
	}
	shifted := box
	shift := 360 * math.Floor(box.Left()/360)
	shifted.Min[0] -= shift
	shifted.Max[0] -= shift
	if !b.started {
		*b = Builder{usual: box, pacific: shifted, started: true}
		return
	}
	b.usual = b.usual.Union(box)
	b.pacific = b.pacific.Union(shifted)
}

// AddGeometry adds each part of a geometry separately, because the parts may lie on both sides. It ignores nil.
func (b *Builder) AddGeometry(geometry orb.Geometry) {
	switch g := geometry.(type) {
	case nil:
	case orb.MultiPoint:
		addParts(b, g)
	case orb.MultiLineString:
		addParts(b, g)
	case orb.MultiPolygon:
		addParts(b, g)
	case orb.Collection:
		addParts(b, g)
	default:
		b.AddBox(g.Bound())
	}
}

func addParts[Part orb.Geometry](b *Builder, parts []Part) {
	for _, part := range parts {
		b.AddGeometry(part)
	}
}

// IsWide reports whether the extent is wider than a hemisphere on both maps. Bound then returns the usual box,
// whatever is added later.
func (b *Builder) IsWide() bool { return IsWide(b.usual) && IsWide(b.pacific) }

// Bound returns the extent, or false if nothing was added. An extent across the antimeridian continues beyond 180.
func (b *Builder) Bound() (orb.Bound, bool) {
	if IsWide(b.usual) && !IsWide(b.pacific) {
		return b.pacific, true
	}
	return b.usual, b.started
}

// Of returns the extent of one geometry that is not empty.
func Of(geometry orb.Geometry) orb.Bound {
	var b Builder
	b.AddGeometry(geometry)
	box, _ := b.Bound()
	return box
}
