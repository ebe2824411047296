package geo

import (
	"math"
)

// TileMatrices is the number of zoom levels (OGC 17-083r4, WebMercatorQuad).
const TileMatrices = 25

// TileFeatures is the usual limit of a tile. So many points with a name and two other properties take less than 100 KB.
const TileFeatures = 3500

// mercatorEdge is the distance from the centre of the Web Mercator square to its edges, in metres.
const mercatorEdge = math.Pi * 6378137

// Tile identifies one tile of the WebMercatorQuad tile matrix set, and says which features to put into it.
type Tile struct {
	Matrix, Row, Column int // zero-based; Matrix is the zoom level, and row 0 is the northernmost

	// Name is the name of the layer in the tile.
	Name string
	// Limit is the number of points above which those that would cover each other are left out; see package mvt.
	Limit int
	// Query selects features; only its Time, Filters and Where are used.
	Query Query
	// ReadAt, if it is not nil, is for a Dated source whose address may lead to several servers. After reading the features, the
	// source calls it with the state of the server that it read them from.
	ReadAt func(state string)
	// Columns, if it is not nil, limits the properties of the features. With fewer properties, more features fit.
	Columns map[string]bool
	// Omitted, if it is not nil, is called with the sorted names of the properties that did not fit, if there are any.
	Omitted func(columns []string)
}

// Exists reports whether the matrix has this tile.
func (t Tile) Exists() bool {
	return t.Matrix >= 0 && t.Matrix < TileMatrices && t.Row >= 0 && t.Row < 1<<t.Matrix && t.Column >= 0 && t.Column < 1<<t.Matrix
}

// Box returns the area of the tile in metres of Web Mercator, enlarged on each side by margin times its size.
func (t Tile) Box(margin float64) BBox {
	size := 2 * mercatorEdge / float64(int(1)<<t.Matrix)
	west := size*float64(t.Column) - mercatorEdge
	north := mercatorEdge - size*float64(t.Row)
	return BBox{
		MinX: west - margin*size, MinY: north - size - margin*size, MaxX: west + size + margin*size, MaxY: north + margin*size, SRID: WebMercator,
	}
}
