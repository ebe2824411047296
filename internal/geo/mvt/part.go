package mvt

import (
	"math"
	"slices"

	"github.com/paulmach/orb"
)

// part is one point, line or polygon of a feature, clipped and in the units of the tile.
type part struct {
	kind  int
	paths []orb.Ring // the line, or the polygon's rings
	bound orb.Bound
}

func (p *part) size() float64 {
	return max(p.bound.Max[0]-p.bound.Min[0], p.bound.Max[1]-p.bound.Min[1])
}

func (p *part) mergesAt(threshold float64) bool {
	size := p.size()
	return size < threshold && (p.kind != typePolygon || size < lastThreshold)
}

// ringArea returns the area of a ring. It is positive if the ring is clockwise on a screen.
func ringArea(ring []orb.Point) float64 {
	area := 0.0
	for i := 2; i < len(ring); i++ {
		origin := &ring[0]
		a := &ring[i-1]
		b := &ring[i]
		area += (a[0]-origin[0])*(b[1]-origin[1]) - (b[0]-origin[0])*(a[1]-origin[1])
	}
	return area / 2
}

func polygonArea(rings []orb.Ring) float64 {
	if len(rings) == 0 {
		return 0
	}
	area := math.Abs(ringArea(rings[0]))
	for _, hole := range rings[1:] {
		area -= math.Abs(ringArea(hole))
	}
	return math.Abs(area) // some files have further outer rings in place of holes
}

// vertexBytes is the memory of an orb.Point.
const vertexBytes = 16

// partList holds copies of parts. Those of one feature are adjacent.
type partList struct {
	parts                      []ownedPart
	features                   int
	geometryBytes, recordBytes int

	points slab[orb.Point]
	paths  slab[orb.Ring]
}

type ownedPart struct {
	part

	owner feature
}

func (l *partList) add(p *part, owner feature) {
	paths := l.paths.clone(p.paths)
	for i, path := range paths {
		paths[i] = l.points.clone(path)
	}
	l.push(&ownedPart{kind: p.kind, paths: paths, bound: p.bound, owner: owner})
}

func (l *partList) push(p *ownedPart) {
	const partBytes = 128
	if len(l.parts) == 0 || l.parts[len(l.parts)-1].owner.serial != p.owner.serial {
		l.features++
		l.recordBytes += int(p.owner.size)
	}
	l.geometryBytes += partBytes
	for _, path := range p.paths {
		l.geometryBytes += len(path) * vertexBytes
	}
	l.parts = append(l.parts, *p)
}

// removeBelow removes the parts that merge at a threshold, and passes each to removed.
func (l *partList) removeBelow(threshold float64, removed func(*part, *feature)) {
	all := l.parts
	*l = partList{parts: all[:0]}
	for i := range all {
		if p := &all[i]; p.mergesAt(threshold) {
			removed(&p.part, &p.owner)
		} else {
			l.push(p)
		}
	}
	clear(all[len(l.parts):])
}

// slab copies many short slices with few allocations.
type slab[T any] struct{ block []T }

func (s *slab[T]) clone(items []T) []T {
	const maxBlock = 1024
	if len(s.block)+len(items) > cap(s.block) {
		s.block = make([]T, 0, max(len(items), min(2*cap(s.block), maxBlock)))
	}
	start := len(s.block)
	s.block = append(s.block, items...)
	return slices.Clip(s.block[start:])
}
