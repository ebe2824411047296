// Package export keeps the public API of earlier releases for writing downloads. It forwards to internal/download/export.
//
// Deprecated: kept for programs written against 0.8.0 or earlier. New programs should use only api/client and proto.
package export

import (
	"context"
	"io"

	"github.com/honua-io/honua-gitops/internal/download/export"
)

// CSV is [export.CSV].
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
type CSV = export.CSV

// GeoPackage is [export.GeoPackage].
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
type GeoPackage = export.GeoPackage

// Layer is [export.Layer].
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
type Layer = export.Layer

// Misfit is [export.Misfit].
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
type Misfit = export.Misfit

// Writer is [export.Writer].
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
type Writer = export.Writer

// The errors of internal/download/export.
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
var (
	ErrColumns  = export.ErrColumns
	ErrTooLarge = export.ErrTooLarge
)

// NewCSV forwards to [export.NewCSV].
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
func NewCSV(out io.Writer, layer Layer, spreadsheet bool) (*CSV, error) {
	return export.NewCSV(out, layer, spreadsheet)
}

// NewGeoPackage forwards to [export.NewGeoPackage].
//
// Deprecated: kept for programs written against 0.8.0 or earlier.
func NewGeoPackage(ctx context.Context, path string, layer Layer, limit int64) (*GeoPackage, error) {
	return export.NewGeoPackage(ctx, path, layer, limit)
}
