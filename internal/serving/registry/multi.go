package registry

import (
	"slices"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
)

// asDeclared returns a feature with the geometry type that the layer promises. A Shapefile has one type for polygons with
// and without islands, and clients such as QGIS make a typed table from the first feature.
func (l *Layer) asDeclared(feature []byte) []byte {
	if !l.definition.OnlyMulti {
		return feature
	}
	geometry := rawjson.Member(feature, "geometry")
	kind := rawjson.Plain(rawjson.Member(geometry, "type"))
	if !geo.IsSingleType(string(kind)) {
		return feature
	}
	part := rawjson.Member(geometry, "coordinates")
	if string(part) == "[]" {
		part = nil
	}
	multi := slices.Concat([]byte(`{"type":"Multi`), kind, []byte(`","coordinates":[`), part, []byte("]}"))
	return rawjson.WithMember(feature, "geometry", multi)
}
