// Package projection keeps the released names of the code that converts coordinates between CRSs. The code itself is in internal/geo/projection.
//
// Deprecated: kept for programs written against 0.4.0 or earlier. New programs should use only api/client and proto.
package projection

import (
	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
)

// ErrUnknown forwards to [projection.ErrUnknown].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
var ErrUnknown = projection.ErrUnknown

// Function is an alias of [projection.Function].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
type Function = projection.Function

// System is an alias of [projection.System].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
type System = projection.System

// Extent forwards to [projection.Extent].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func Extent(b geo.BBox, convert func([]orb.Point) bool) *geo.BBox {
	return projection.Extent(b, convert)
}

// Filter forwards to [projection.Filter].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func Filter(f *cql.Filter, to int) (*cql.Filter, bool) {
	return projection.Filter(f, to)
}

// Between forwards to [projection.Between].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func Between(from, to int) (Function, bool) {
	return projection.Between(from, to)
}

// Boxes forwards to [projection.Boxes].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func Boxes(b geo.BBox, to int) ([]geo.BBox, bool) {
	return projection.Boxes(b, to)
}

// Image forwards to [projection.Image].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func Image(b geo.BBox, transform Function) (geo.BBox, bool) {
	return projection.Image(b, transform)
}

// Geometry forwards to [projection.Geometry].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func Geometry(geometry orb.Geometry, transform Function) orb.Geometry {
	return projection.Geometry(geometry, transform)
}

// ByCode forwards to [projection.ByCode].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func ByCode(code int) (*System, error) {
	return projection.ByCode(code)
}

// Definition forwards to [projection.Definition].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func Definition(code int) (string, bool) {
	return projection.Definition(code)
}

// CheckUnits forwards to [projection.CheckUnits].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func CheckUnits(srid int, system *System, read, degrees int, example string) []geo.Finding {
	return projection.CheckUnits(srid, system, read, degrees, example)
}

// Parse forwards to [projection.Parse].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func Parse(definition string) (*System, error) {
	return projection.Parse(definition)
}
