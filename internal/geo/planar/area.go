package planar

import (
	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo/wkb"
)

// leafSides is the number of consecutive sides that share the smallest box of an area's tree.
const leafSides = 8

// Area is an orb.Bound, Point, LineString or Polygon that is prepared for comparisons with many geometries. It has a tree of
// boxes around its sides, so a comparison reads only the sides that are near the geometry. It is safe for concurrent use.
type Area struct {
	geometry orb.Geometry
	box      orb.Bound
	sides    []side // none for an orb.Bound
	// nodes is a binary tree: the root is at 1, and the children of n are at 2n and 2n+1. The second half are the leaves.
	nodes []orb.Bound
}

// NewArea prepares an area, which must not be empty.
func NewArea(geometry orb.Geometry) *Area {
	a := &Area{geometry: geometry, box: geometry.Bound()}
	for _, line := range linesOf(geometry) {
		for i := 1; i < len(line); i++ {
			a.sides = append(a.sides, side{line[i-1], line[i]})
		}
	}
	leaves := (len(a.sides) + leafSides - 1) / leafSides
	a.nodes = make([]orb.Bound, 2*leaves)
	for leaf := leaves; leaf < len(a.nodes); leaf++ {
		sides := a.sidesOf(leaf)
		a.nodes[leaf] = sides[0].bound()
		for _, s := range sides[1:] {
			a.nodes[leaf] = wkb.Union(a.nodes[leaf], s.bound())
		}
	}
	for node := leaves - 1; node > 0; node-- {
		a.nodes[node] = wkb.Union(a.nodes[2*node], a.nodes[2*node+1])
	}
	return a
}

// Bound returns the box around the area.
func (a *Area) Bound() orb.Bound { return a.box }

func (a *Area) sidesOf(leaf int) []side {
	first := (leaf - len(a.nodes)/2) * leafSides
	return a.sides[first:min(first+leafSides, len(a.sides))]
}

// anyLeaf reports whether test is true for the sides of a leaf below a node. It leaves out the leaves that are apart from a box.
func (a *Area) anyLeaf(node int, box *orb.Bound, test func([]side) bool) bool {
	switch {
	case !a.nodes[node].Intersects(*box):
		return false
	case node < len(a.nodes)/2:
		return a.anyLeaf(2*node, box, test) || a.anyLeaf(2*node+1, box, test)
	}
	return test(a.sidesOf(node))
}

// Relation says where a box is, seen from an area.
type Relation int

const (
	// Outside means that no geometry in the box meets the area.
	Outside Relation = iota
	// Inside means that every geometry in the box meets the area.
	Inside
	// Undecided means that only the geometry itself can tell.
	Undecided
)

// Locate returns the relation of a box to the area. Most features are decided by their boxes, without reading them.
func (a *Area) Locate(box orb.Bound) Relation {
	relation := locateInBox(box, a.box)
	if relation == Outside || len(a.sides) == 0 {
		return relation
	}
	if !isFinite(box.Min) || !isFinite(box.Max) {
		return Undecided
	}
	meetsBox := func(s side) bool { return s.meetsBox(&box) }
	switch {
	case a.anyLeaf(1, &box, func(sides []side) bool { return anyOf(sides, meetsBox) }):
		return Undecided
	case !a.contains(box.Min):
		return Outside
	}
	return relation // Inside, unless the box is in an invalid hole, which reaches out of its polygon
}

func locateInBox(box, area orb.Bound) Relation {
	switch {
	case !box.Intersects(area):
		return Outside
	case area.Contains(box.Min) && area.Contains(box.Max):
		return Inside
	}
	return Undecided
}

// contains reports whether the area is a polygon around a point that is on none of its sides.
func (a *Area) contains(p orb.Point) bool {
	if _, isPolygon := a.geometry.(orb.Polygon); !isPolygon {
		return false
	}
	inside := false
	ray := orb.Bound{Min: p, Max: orb.Point{max(p[0], a.nodes[1].Max[0]), p[1]}}
	a.anyLeaf(1, &ray, func(sides []side) bool {
		for i := range sides {
			inside = inside != sides[i].crossesRay(p)
		}
		return false
	})
	return inside
}
