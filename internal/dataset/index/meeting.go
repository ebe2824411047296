package index

import (
	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo/planar"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
)

// intersectsCondition holds for the features that intersect an area of a filter. The area is in the CRS of an R-tree, so
// whole nodes of the tree are inside or outside it, and only the features on its edge are read.
type intersectsCondition struct {
	area     *planar.Area
	features *selection
}

func (c *intersectsCondition) holds(feature int) bool {
	c.features.index = feature
	return c.features.HasGeometry() && c.features.Meets(c.area)
}

func (c *intersectsCondition) estimate(limit int) int {
	return c.features.data.treeIn(c.features.storage).estimate(boxOf(c.area.Bound()), limit)
}

func (c *intersectsCondition) collect(into *featureSet) bool {
	c.features.data.treeIn(c.features.storage).searchWithin(c.area, func(item uint32, inside bool) {
		if inside || c.holds(int(item)) {
			into.add(item)
		}
	})
	return true
}

// treeIn returns the R-tree of the storage geometries, or else the one in degrees.
func (x *Index) treeIn(storage bool) *tree {
	if storage {
		return &x.storageTree
	}
	return &x.tree
}

// Meets implements cql.Feature. It reads the geometry only if its box does not decide.
func (s *selection) Meets(area *planar.Area) bool {
	if s.transform == nil {
		bounds := s.data.treeIn(s.storage).exact(uint32(s.index))
		if !bounds.meets(boxOf(area.Bound())) {
			return false
		}
		if relation := area.Locate(bounds.bound()); relation != planar.Undecided {
			return relation == planar.Inside
		}
	}
	return !s.ended() && area.Meets(s.shape(), s.ended)
}

// shape returns the geometry of the present feature in the CRS of the filter's areas. It is read once for all of them.
func (s *selection) shape() orb.Geometry {
	if s.lastShape.geometry != nil && s.lastShape.index == s.index {
		return s.lastShape.geometry
	}
	s.lastShape.index = s.index
	switch {
	case s.storage:
		s.lastShape.geometry = s.data.storageShape(s.index)
	case s.transform != nil:
		s.lastShape.geometry = projection.Geometry(s.data.Shape(s.index), s.transform)
	default:
		s.lastShape.geometry = s.data.sharedShape(s.index)
	}
	return s.lastShape.geometry
}
