package planar

import (
	"math"

	"github.com/paulmach/orb"
	"github.com/paulmach/orb/project"
)

// farthest is the largest number of world widths that are tried, for geometries that are nowhere on the earth.
const farthest = 3

// Around returns the copies of a geometry that lie in a box, if it is repeated after each world width. Maps thus show
// a geometry across the antimeridian on both of their sides. It can change the geometry. It returns nil if there is none.
func Around(geometry orb.Geometry, worldWidth float64, box orb.Bound) orb.Geometry {
	bound := geometry.Bound()
	if bound.Min[0] > box.Max[0]-worldWidth && bound.Max[0] < box.Min[0]+worldWidth { // the usual case: no other copy can be in the box
		if bound.Max[0] < box.Min[0] || bound.Min[0] > box.Max[0] {
			return nil
		}
		return geometry
	}
	var copies orb.Collection
	first := math.Ceil((box.Min[0] - bound.Max[0]) / worldWidth)
	last := math.Floor((box.Max[0] - bound.Min[0]) / worldWidth)
	for away := max(-farthest, first); away <= min(farthest, last); away++ {
		shift := away * worldWidth
		copies = append(copies, project.Geometry(orb.Clone(geometry), func(p orb.Point) orb.Point { return orb.Point{p[0] + shift, p[1]} }))
	}
	switch len(copies) {
	case 0:
		return nil
	case 1:
		return copies[0]
	}
	return copies
}
