package projection

import (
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

// method returns the projection for an ellipsoid. The error wraps errUnknown and names the
// method.
func (d definition) method(l ellipsoid) (method, error) {
	switch strings.ToLower(d.name) {
	case "transverse_mercator", "gauss_kruger":
		return newTransverseMercator(l, d), nil
	case "transverse_mercator_south_orientated":
		// The axes of the system reverse the signs of all coordinates, including the false
		// easting and northing.
		d.east = -d.east
		d.north = -d.north
		return newTransverseMercator(l, d), nil
	case "lambert_conformal_conic_1sp":
		d.lat1 = d.lat0
		d.lat2 = d.lat0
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
	return nil, unsupported("the projection %.80s is not known here", d.name)
}

// translateEsri gives Esri's names of the oblique Mercator projection, and of its rotation, their meaning.
func (d *definition) translateEsri(root *node, angle float64) {
	switch strings.ToLower(d.name) {
	case "rectified_skew_orthomorphic_natural_origin":
		d.name = "hotine_oblique_mercator"
	case "rectified_skew_orthomorphic_center":
		d.name = "hotine_oblique_mercator_azimuth_center"
	}
	for _, part := range root.parts {
		if part.keyword == "PARAMETER" && strings.EqualFold(part.text(0), "XY_Plane_Rotation") {
			d.angle = part.number(1) * angle
		}
	}
}

// checkProjection sets the axes that the method implies if the definition states none, as a .prj never does. It refuses
// axes and parameters that would be ignored.
func (s *System) checkProjection(root *node, d definition) error {
	method := strings.ToLower(d.name)
	directions := axisDirections(root)
	switch {
	case directions == "" && method == "transverse_mercator_south_orientated":
		s.axes = westSouth
	case directions == "" && method == "krovak":
		s.axes = bySign
	case s.axes == eastNorth && strings.Contains(directions, "WEST"):
		return unsupported("axes to the %s are not known here", strings.ToLower(directions))
	case method == "lambert_conformal_conic_2sp_belgium":
		return unsupported("the projection %s is ambiguous, because PROJ and EPSG differ by 750 m (data that PROJ did not compute are the same in EPSG:31370)", d.name)
	case method == "mercator_1sp" && d.lat0 != 0:
		return unsupported("the projection %s with a latitude of origin is not known here", d.name)
	}
	for _, part := range root.parts {
		if part.keyword == "PARAMETER" && part.number(1) != 0 && !hasParameter(method, strings.ToLower(part.text(0))) {
			return unsupported("the parameter %.80q of the projection %s is not known here", part.text(0), d.name)
		}
	}
	return nil
}

// hasParameter reports whether a parameter of a method is read. Both names are in lower case.
func hasParameter(method, name string) bool {
	switch name {
	case "latitude_of_origin", "latitude_of_center", "central_meridian", "longitude_of_center", "longitude_of_origin",
		"standard_parallel_1", "pseudo_standard_parallel_1", "standard_parallel_2", "scale_factor", "azimuth",
		"rectified_grid_angle", "false_easting", "false_northing":
		return true
	case "x_scale", "y_scale":
		return method == "krovak"
	case "xy_plane_rotation":
		return method == "krovak" || strings.HasPrefix(method, "hotine")
	}
	return false
}
