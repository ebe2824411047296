// Package wkb keeps the released names of the code that reads and writes geometries as WKB. The code itself is in internal/geo/wkb.
//
// Deprecated: kept for programs written against 0.4.0 or earlier. New programs should use only api/client and proto.
package wkb

import (
	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo/wkb"
)

// ErrMalformed forwards to [wkb.ErrMalformed].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
var ErrMalformed = wkb.ErrMalformed

// Options is an alias of [wkb.Options].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
type Options = wkb.Options

// LinearType forwards to [wkb.LinearType].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func LinearType(name string) string {
	return wkb.LinearType(name)
}

// Decode forwards to [wkb.Decode].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func Decode(geometry []byte) (orb.Geometry, error) {
	return wkb.Decode(geometry)
}

// Point forwards to [wkb.Point].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func Point(geometry []byte) (x, y float64, ok bool) {
	return wkb.Point(geometry)
}

// Encode forwards to [wkb.Encode].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func Encode(geometry orb.Geometry) ([]byte, error) {
	return wkb.Encode(geometry)
}

// FromGeoJSON forwards to [wkb.FromGeoJSON].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func FromGeoJSON(text []byte) ([]byte, error) {
	return wkb.FromGeoJSON(text)
}

// AppendGeoJSON forwards to [wkb.AppendGeoJSON].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func AppendGeoJSON(out, geometry []byte, o Options) ([]byte, error) {
	return wkb.AppendGeoJSON(out, geometry, o)
}

// AppendNumber forwards to [wkb.AppendNumber].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func AppendNumber(out []byte, v float64) []byte {
	return wkb.AppendNumber(out, v)
}

// SRID forwards to [wkb.SRID].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func SRID(geometry []byte) int {
	return wkb.SRID(geometry)
}

// FromWKT forwards to [wkb.FromWKT].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func FromWKT(text string) ([]byte, error) {
	return wkb.FromWKT(text)
}
