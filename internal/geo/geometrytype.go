package geo

import "strings"

// FitsType reports whether a layer that declares one type may have geometries of the found type. Layers of a multiple
// type accept single geometries. Layers of lines or polygons also accept those of several parts: imports give all rows of
// a table the multiple type if one row needs it, and Esri's software has no other name for them.
func FitsType(found, declared string) bool {
	found = strings.ToLower(found)
	declared = strings.ToLower(declared)
	switch declared {
	case "", "geometry", found, "multi" + found:
		return true
	case "linestring", "polygon":
		return found == "multi"+declared
	}
	return false
}

// IsSingleType reports whether a GeoJSON type has a multi type.
func IsSingleType(name string) bool {
	return name == "Point" || name == "LineString" || name == "Polygon"
}

// IsMultiType reports whether a geometry type is MultiPoint, MultiLineString or MultiPolygon, in any case.
func IsMultiType(name string) bool { return strings.HasPrefix(strings.ToLower(name), "multi") }
