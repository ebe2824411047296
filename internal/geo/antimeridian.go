package geo

import "math"

// WorldWidth returns the width of the world in a CRS whose data often continue beyond the antimeridian: 360 for degrees, or
// the length of the equator for Web Mercator. It returns 0 for other CRSs. For example, Pacific datasets use longitudes from
// 0 to 360, or from 170 to 190.
func WorldWidth(srid int) float64 {
	switch {
	case srid == WebMercator:
		return 2 * mercatorEdge
	case IsInDegrees(srid):
		return 360
	}
	return 0
}

// MaxWraps is how many world widths a geometry may be away from the map. Numbers such as 999 and -9999, which some
// programs write instead of a missing longitude, are beyond that.
const MaxWraps = 2

// Wraps returns how many world widths a geometry in the box can be away from the map, at most MaxWraps. It is 0 if nothing
// lies beyond the antimeridian. The box is in the units of its own CRS.
func (b BBox) Wraps() int {
	worldWidth := WorldWidth(b.EPSG())
	if worldWidth == 0 {
		return 0
	}
	return int(min(MaxWraps, max(0, math.Ceil((max(-b.MinX, b.MaxX)-worldWidth/2)/worldWidth))))
}

// IsBeyond reports whether something in a box lies beyond the antimeridian.
func (b BBox) IsBeyond() bool { return b.Wraps() > 0 }

// Around returns boxes together with their copies up to so many world widths to the west and to the east. They find places whose
// longitude is written in another way.
func Around(boxes []BBox, wraps int) []BBox {
	all := boxes[:len(boxes):len(boxes)]
	for _, b := range boxes {
		for shift := WorldWidth(b.EPSG()); shift > 0 && wraps > 0 && shift <= float64(wraps)*WorldWidth(b.EPSG()); shift += WorldWidth(b.EPSG()) {
			west := b
			east := b
			west.MinX = b.MinX - shift
			west.MaxX = b.MaxX - shift
			east.MinX = b.MinX + shift
			east.MaxX = b.MaxX + shift
			all = append(all, west, east)
		}
	}
	return all
}

// OnMap returns a box in degrees with longitudes from -180 to 180. If it crosses the antimeridian, its MinX is greater
// than its MaxX, as in RFC 7946. A crossing box that is wider than a hemisphere becomes one around the whole earth,
// which more clients can read.
func OnMap(b *BBox) *BBox {
	if b == nil || !b.IsBeyond() {
		return b
	}
	shifted := *b
	shift := 360 * math.Floor((b.MinX+180)/360)
	shifted.MinX -= shift
	shifted.MaxX -= shift
	switch {
	case shifted.MaxX <= 180:
	case b.MaxX-b.MinX > 180:
		shifted.MinX = -180
		shifted.MaxX = 180
	default:
		// Adding and subtracting 360 leaves noise in the last digits, so round up to nine decimals.
		const (
			decimals = 1e9
			noise    = 1e-13
		)
		shifted.MaxX = math.Ceil((shifted.MaxX-360-noise)*decimals) / decimals
	}
	return &shifted
}
