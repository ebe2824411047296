package layeredit

import (
	"fmt"
	"math"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
)

const (
	// largeTableRows is the size from which a live table gets advice.
	largeTableRows = 100_000
	// maxTileRows is the number of rows that a tile at the suggested level reads, if they are spread evenly.
	maxTileRows = 50_000
	// townZoom is suggested if the extent is unknown, and streetZoom at most.
	townZoom   = 10
	streetZoom = 16
)

// minZoomAdvice suggests a minZoom for a live table, unless it is small. extent is in WGS 84, and may be nil.
func minZoomAdvice(rows int, extent *geo.BBox) []string {
	if rows < largeTableRows {
		return nil
	}
	const advice = `any reader can make the database scan this table for one tile; consider "minZoom: %d" in the layer`
	return []string{fmt.Sprintf(advice, suggestMinZoom(rows, extent))}
}

func suggestMinZoom(rows int, extent *geo.BBox) int {
	if extent == nil {
		return townZoom
	}
	world := geo.WorldWidth(geo.WebMercator)
	parts, _ := projection.Boxes(*extent, geo.WebMercator) // two, if it crosses the antimeridian
	var width, height float64
	for _, part := range parts {
		width += part.MaxX - part.MinX
		height = min(world, part.MaxY-part.MinY)
	}
	for zoom := range streetZoom {
		side := math.Ldexp(world, -zoom)
		tiles := max(1, width/side) * max(1, height/side)
		if float64(rows) <= maxTileRows*tiles {
			return zoom
		}
	}
	return streetZoom
}
