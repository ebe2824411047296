// Package topology makes polygons on an integer grid valid, as OGC Simple Features defines it: rings are simple, holes
// lie in their shells, interiors are connected, and parts touch only at points.
//
// Clipping, simplification and rounding all break these rules. An overlay in floating point cannot restore them, because
// its result would have to be rounded again. This package uses exact integer arithmetic:
//
//  1. Edges that cross or touch get common vertices, by snap rounding (noding.go).
//  2. The rings are cut at these vertices, and the pieces between inside and outside are kept (graph.go).
//  3. These pieces are joined into shells and holes (rings.go).
//
// Left, right and counterclockwise assume that y points up.
package topology

import "slices"

// workPerEdge limits the comparisons of a repair. Coastlines need under a hundred, whereas a scribble needs as many as it
// has edges.
const workPerEdge = 2000

// maxWork limits them for any number of edges, to about a second.
const maxWork = 200_000_000

// Repairer collects the rings of one multipolygon. The zero value is empty, and it reuses its memory after Reset.
type Repairer struct {
	points []Point
	rings  []Ring

	noder     noder
	graph     graph
	assembler assembler
}

// budget is the number of comparisons that a repair has left.
type budget int

// spend reports whether the budget covers more comparisons.
func (b *budget) spend(comparisons int) bool {
	*b -= budget(comparisons)
	return !b.exhausted()
}

func (b *budget) exhausted() bool { return *b < 0 }

// Reset removes all rings.
func (r *Repairer) Reset() {
	r.points = r.points[:0]
	r.rings = r.rings[:0]
}

// Add copies a shell or a hole, which may have either direction. Consecutive points must differ.
func (r *Repairer) Add(ring Ring, shell bool) {
	if len(ring) > 1 && ring[0] == ring[len(ring)-1] {
		ring = ring[:len(ring)-1]
	}
	if len(ring) < 3 {
		return
	}
	r.points = append(r.points, ring...)
	added := Ring(r.points[len(r.points)-len(ring):])
	if (added.doubleArea() > 0) != shell {
		slices.Reverse(added)
	}
	r.rings = append(r.rings, added)
}

// Repair returns a valid multipolygon that covers the places with a nonzero winding number. Each shell has a positive
// area, and is followed by its holes. The result can be used until Reset.
//
// Only edges at a defect move, by less than one unit. Rings that are too tangled to repair in linear time are redrawn
// from square cells of the given size.
func (r *Repairer) Repair(cell int32) []Ring {
	if len(r.rings) == 0 || (len(r.rings) == 1 && r.rings[0].isConvexShell()) {
		return r.rings
	}
	// Each raster has fewer edges than the one before, so this ends.
	for rings := r.rings; len(rings) > 0; cell *= 2 {
		if repaired, ok := r.attempt(rings); ok {
			return repaired
		}
		rings = rasterize(r.rings, cell)
	}
	return nil
}

// attempt returns false if it exhausts its budget.
func (r *Repairer) attempt(rings []Ring) ([]Ring, bool) {
	n := &r.noder
	n.node(rings)
	if n.budget.exhausted() {
		return nil, false
	}
	if len(rings) == 1 && len(n.hot) == 0 && rings[0].doubleArea() > 0 {
		return rings, true
	}
	r.graph.build(n)
	if n.budget.exhausted() {
		return nil, false
	}
	repaired := r.assembler.assemble(&r.graph, &n.budget)
	return repaired, !n.budget.exhausted()
}
