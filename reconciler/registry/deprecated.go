package registry

import (
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

// The names in this file moved to internal/geo. Other modules cannot import that package, so they use these.

// These constants are those of package geo.
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
const (
	MostTurns             = geo.MaxWraps
	WGS84                 = geo.WGS84
	WebMercator           = geo.WebMercator
	WGS84Heights          = geo.WGS84Heights
	CodeSourceType        = geo.CodeSourceType
	CodeConnectionString  = geo.CodeConnectionString
	CodeSourceUnavailable = geo.CodeSourceUnavailable
	CodeTable             = geo.CodeTable
	CodeGeometry          = geo.CodeGeometry
	CodeSRID              = geo.CodeSRID
	CodeID                = geo.CodeID
	CodeProperty          = geo.CodeProperty
	CodeFeature           = geo.CodeFeature
	CodeData              = geo.CodeData
	CodeHidden            = geo.CodeHidden
	CodeOrder             = geo.CodeOrder
	CodeFilter            = geo.CodeFilter
	TileMatrices          = geo.TileMatrices
	TileFeatures          = geo.TileFeatures
)

// These errors are those of package geo.
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
var (
	ErrCRS             = geo.ErrCRS
	ErrCursor          = geo.ErrCursor
	ErrUnavailable     = geo.ErrUnavailable
	ErrFeatureNotFound = geo.ErrFeatureNotFound
)

// CRS is an alias of [geo.CRS].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
type CRS = geo.CRS

// Cursor is an alias of [geo.Cursor].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
type Cursor = geo.Cursor

// Description is an alias of [geo.Description].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
type Description = geo.Description

// Finding is an alias of [geo.Finding].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
type Finding = geo.Finding

// Query is an alias of [geo.Query].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
type Query = geo.Query

// BBox is an alias of [geo.BBox].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
type BBox = geo.BBox

// Time is an alias of [geo.Time].
//
// Deprecated: use cql.During.
type Time = geo.Time

// Filter is an alias of [geo.Filter].
//
// Deprecated: use cql.Comparison.
type Filter = geo.Filter

// Page is an alias of [geo.Page].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
type Page = geo.Page

// Sort is an alias of [geo.Sort].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
type Sort = geo.Sort

// Place is an alias of [geo.SortKey].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
type Place = geo.SortKey

// Tile is an alias of [geo.Tile].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
type Tile = geo.Tile

// Turn forwards to [geo.WorldWidth].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func Turn(srid int) float64 {
	return geo.WorldWidth(srid)
}

// Around forwards to [geo.Around].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func Around(boxes []BBox, wraps int) []BBox {
	return geo.Around(boxes, wraps)
}

// ParseCursor forwards to [geo.ParseCursor].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func ParseCursor(text string) (*Cursor, error) {
	return geo.ParseCursor(text)
}

// IsInDegrees forwards to [geo.IsInDegrees].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func IsInDegrees(srid int) bool {
	return geo.IsInDegrees(srid)
}

// UnlistedInFilter forwards to [geo.UnlistedInFilter].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func UnlistedInFilter(layer *model.Layer) []string {
	return geo.UnlistedInFilter(layer)
}

// FitsType forwards to [geo.FitsType].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func FitsType(found, declared string) bool {
	return geo.FitsType(found, declared)
}

// ParsePlace forwards to [geo.ParseSortKey].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func ParsePlace(text string, properties int) (Place, error) {
	return geo.ParseSortKey(text, properties)
}
