package projection

import "math"

// ContinuesAcross180 reports whether a conversion from WGS 84 is continuous across the antimeridian at a latitude. That
// holds for Fiji's national grid and for polar projections, but not for degrees or Web Mercator, whose maps end there.
func ContinuesAcross180(fromWGS84 Function, lat float64) bool {
	// The step is longer than any datum shift, which moves the edge of a map slightly away from 180°.
	const step = 0.2
	lat = max(-89, min(89, lat)) // all meridians meet at a pole
	x0, y0 := fromWGS84(180-1.5*step, lat)
	x1, y1 := fromWGS84(180-0.5*step, lat)
	x2, y2 := fromWGS84(-180+0.5*step, lat)
	return math.Hypot(x2-x1, y2-y1) < 10*math.Hypot(x1-x0, y1-y0)
}
