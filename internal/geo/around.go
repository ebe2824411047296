package geo

import "math"

// Turn returns by how much an easting or longitude grows on one way round the earth, for the systems in which data often
// continue beyond the antimeridian. It returns 0 for others. Data of the Pacific use longitudes from 0 to 360, and zones
// across the antimeridian such as 170 to 190.
func Turn(srid int) float64 {
	switch {
	case srid == WebMercator:
		return 2 * mercatorEdge
	case IsInDegrees(srid):
		return 360
	}
	return 0
}

// MostTurns is how many turns round the earth a geometry may be away from the map. Numbers such as 999 and -9999, which some
// programs write instead of a missing longitude, are beyond that.
const MostTurns = 2

// Turns returns how many turns round the earth something in a box can be away from the map. It is 0 if nothing lies beyond the
// antimeridian. The box is in its system's own numbers.
func (b BBox) Turns() int {
	turn := Turn(b.EPSG())
	if turn == 0 {
		return 0
	}
	return int(min(MostTurns, max(0, math.Ceil((max(-b.MinX, b.MaxX)-turn/2)/turn))))
}

// IsBeyond reports whether something in a box lies beyond the antimeridian.
func (b BBox) IsBeyond() bool { return b.Turns() > 0 }

// Around returns boxes together with their copies up to so many turns to the west and to the east. They find places whose
// longitude is written in another way.
func Around(boxes []BBox, turns int) []BBox {
	all := boxes[:len(boxes):len(boxes)]
	for _, b := range boxes {
		for shift := Turn(b.EPSG()); shift > 0 && turns > 0 && shift <= float64(turns)*Turn(b.EPSG()); shift += Turn(b.EPSG()) {
			west, east := b, b
			west.MinX, west.MaxX = b.MinX-shift, b.MaxX-shift
			east.MinX, east.MaxX = b.MinX+shift, b.MaxX+shift
			all = append(all, west, east)
		}
	}
	return all
}

// OnMap returns a box in degrees with longitudes from -180 to 180. A box across the antimeridian becomes one around the
// whole earth, because most programs cannot read any other.
func OnMap(b *BBox) *BBox {
	if b == nil || !b.IsBeyond() {
		return b
	}
	shifted := *b
	turns := 360 * math.Ceil((b.MinX-180)/360)
	shifted.MinX, shifted.MaxX = b.MinX-turns, b.MaxX-turns
	if shifted.MaxX > 180 {
		shifted.MinX, shifted.MaxX = -180, 180
	}
	return &shifted
}
