package geo

import "errors"

// ErrCRS says that a layer's source cannot answer in a coordinate reference system. Every source supports WGS84
// and WebMercator.
var ErrCRS = errors.New("unsupported coordinate reference system")

// EPSG codes of systems that every source supports, and one that occurs in files.
const (
	WGS84       = 4326
	WebMercator = 3857
	// WGS84Heights is WGS84 with heights in metres, which are returned unchanged. GDAL uses it in files that it makes
	// from GeoJSON with three numbers for each position.
	WGS84Heights = 4979
)

// CRS is a coordinate reference system with an order of coordinates. Its zero value is CRS84, the system of GeoJSON: WGS
// 84 with longitude before latitude.
type CRS struct {
	SRID       int  // EPSG code; 0 stands for WGS84
	NorthFirst bool // northing or latitude comes first, as in EPSG:4326
}

// EPSG returns the code of the system, whatever the order of its axes.
func (c CRS) EPSG() int { return epsg(c.SRID) }

func epsg(srid int) int {
	if srid == 0 {
		return WGS84
	}
	return srid
}
