// Package mvt encodes vector tiles in version 2.1 of Mapbox's format (https://github.com/mapbox/vector-tile-spec).
//
// Every driver streams the features of a tile into a Builder. If they fit the Budget, the tile has them all. Otherwise it is
// generalised, never truncated:
//
//   - Small polygons and lines are merged into rasters of the tile's pixels (coverage.go, network.go).
//   - A sampler chooses one of the merged features in each cell of a grid as its representative (sampler.go), which is
//     drawn with the raster's shape in that cell (patch.go, mesh.go). Of the points in a cell, only that one is drawn.
//   - The merge threshold or the cell doubles until the tile fits, but not beyond eight pixels. A tile that is still too
//     large exceeds the budget. Beyond maxValueBytes it loses columns, never features (records.go).
//
// All rings of a feature pass through package topology, which makes them a valid multipolygon.
//
// The parts of a multi-geometry are merged separately, so that a layer looks the same whether or not it was dissolved. Rasters
// hold integers and samplers compare hashes, so the order in which a database returns its rows does not change a tile.
package mvt
