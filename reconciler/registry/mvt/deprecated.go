// Package mvt keeps the released names of the code that encodes Mapbox Vector Tiles. The code itself is in internal/geo/mvt.
//
// Deprecated: kept for programs written against 0.4.0 or earlier. New programs should use only api/client and proto.
package mvt

import (
	"iter"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/mvt"
)

// These constants are those of package mvt.
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
const (
	Pixels       = mvt.Pixels
	FinestMatrix = mvt.FinestMatrix
	PointBytes   = mvt.PointBytes
	Extent       = mvt.Extent
	Buffer       = mvt.Buffer
	Margin       = mvt.Margin
	MostFeatures = 12
	Most         = 5
)

// Crowd is an alias of [mvt.Crowd].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
type Crowd = mvt.Crowd

// Small is an alias of [mvt.Small].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
type Small = mvt.Small

// Points is an alias of [mvt.Points].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
type Points = mvt.Points

// Point is an alias of [mvt.Point].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
type Point = mvt.Point

// Tile is an alias of [mvt.Tile].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
type Tile = mvt.Tile

// PlaceOf forwards to [mvt.MortonCode].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func PlaceOf(x, y int64) uint64 {
	return mvt.MortonCode(x, y)
}

// NewCrowd forwards to [mvt.NewCrowd].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func NewCrowd(t geo.Tile) *Crowd {
	return mvt.NewCrowd(t)
}

// OnePerSpot forwards to [mvt.OnePerSpot].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func OnePerSpot(all iter.Seq[Small], limit int) []Small {
	return mvt.OnePerSpot(all, limit)
}

// ByPlace forwards to [mvt.InMortonOrder].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func ByPlace(all []Small) iter.Seq[Small] {
	return mvt.InMortonOrder(all)
}

// PlaceIn forwards to [mvt.MortonCodeIn].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func PlaceIn(t geo.Tile, east, north float64) uint64 {
	return mvt.MortonCodeIn(t, east, north)
}

// Hash forwards to [mvt.Hash].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func Hash(number uint64) uint32 {
	return mvt.Hash(number)
}

// New forwards to [mvt.New].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func New(t geo.Tile) *Tile {
	return mvt.New(t)
}
