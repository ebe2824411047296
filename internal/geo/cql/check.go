package cql

import (
	"slices"

	"github.com/honua-io/honua-gitops/internal/model"
)

// ParseCheck parses the condition of a layer's check. Its geometry is in longitude and latitude, and is called "geometry"
// or as geometryColumn says.
func ParseCheck(text string, properties []model.Property, geometryColumn string) (*Filter, error) {
	const wgs84 = 4326
	schema := Schema{Properties: properties, Geometry: "geometry", EPSG: wgs84, Degrees: true}
	if slices.Contains(PropertyNames(text), geometryColumn) {
		schema.Geometry = geometryColumn
	}
	return ParseText(text, schema)
}
