package projection

import (
	"fmt"
	"math"
	"strings"
)

// definition is a map projection with its parameters: angles in radians, lengths in metres.
type definition struct {
	name           string // name of the method in OGC 01-009 and GDAL
	lat0, lon0     float64
	lat1, lat2     float64 // standard parallels
	scale          float64
	azimuth, angle float64 // of the initial line, and from the rectified grid to the skew one
	east, north    float64
}

// method returns the projection for an ellipsoid. The error wraps ErrUnknown and names the
// method.
func (d definition) method(l ellipsoid) (method, error) {
	switch strings.ToLower(d.name) {
	case "transverse_mercator", "gauss_kruger":
		return newTransverseMercator(l, d), nil
	case "transverse_mercator_south_orientated":
		// The axes of the system reverse the signs of all coordinates, including the false
		// easting and northing.
		d.east, d.north = -d.east, -d.north
		return newTransverseMercator(l, d), nil
	case "lambert_conformal_conic_1sp":
		d.lat1, d.lat2 = d.lat0, d.lat0
		return newConformalConic(l, d), nil
	case "lambert_conformal_conic_2sp", "lambert_conformal_conic":
		return newConformalConic(l, d), nil
	case "lambert_conformal_conic_2sp_belgium":
		m := newConformalConic(l, d)
		m.rotation = 29.2985 * math.Pi / 180 / 3600
		return m, nil
	case "albers_conic_equal_area", "albers":
		return newEqualAreaConic(l, d), nil
	case "lambert_azimuthal_equal_area":
		return newEqualAreaAzimuthal(l, d), nil
	case "oblique_stereographic", "double_stereographic":
		return newStereographic(l, d), nil
	case "polar_stereographic":
		return newPolarStereographic(l, d), nil
	case "stereographic_north_pole", "stereographic_south_pole":
		d.lat0 = d.lat1
		return newPolarStereographic(l, d), nil
	case "mercator_1sp":
		d.lat1 = 0
		return newMercator(l, d), nil
	case "mercator_2sp", "mercator":
		return newMercator(l, d), nil
	case "hotine_oblique_mercator", "hotine_oblique_mercator_azimuth_natural_origin":
		return newHotine(l, d, false), nil
	case "hotine_oblique_mercator_azimuth_center":
		if math.Abs(d.azimuth-math.Pi/2) < 1e-9 && math.Abs(d.angle-math.Pi/2) < 1e-9 {
			return newSwissMercator(l, d), nil
		}
		return newHotine(l, d, true), nil
	case "swiss_oblique_cylindrical", "swiss_oblique_mercator":
		return newSwissMercator(l, d), nil
	case "krovak":
		return newKrovak(l, d), nil
	}
	return nil, fmt.Errorf("%w: the projection %s is not known here", ErrUnknown, d.name)
}
