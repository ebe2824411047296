// Package planar keeps the released names of the code that tests geometries for intersection. The code itself is in internal/geo/planar.
//
// Deprecated: kept for programs written against 0.4.0 or earlier. New programs should use only api/client and proto.
package planar

import (
	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo/planar"
)

// Around forwards to [planar.Around].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func Around(geometry orb.Geometry, worldWidth float64, box orb.Bound) orb.Geometry {
	return planar.Around(geometry, worldWidth, box)
}

// Intersects forwards to [planar.Intersects].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func Intersects(geometry orb.Geometry, b orb.Bound) bool {
	return planar.Intersects(geometry, b)
}

// Meet forwards to [planar.Meet].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func Meet(geometry, area orb.Geometry, ended func() bool) bool {
	return planar.Meet(geometry, area, ended)
}
