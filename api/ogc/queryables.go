package ogc

import (
	"context"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// relQueryables is the relation of the link from a collection to its queryables (OGC 19-079r2).
const relQueryables = "http://www.opengis.net/def/rel/ogc/1.0/queryables"

// queryables answers with the properties that a collection can be filtered by.
func (x *exchange) queryables(ctx context.Context, layer *registry.Layer) {
	x.propertiesDocument(ctx, layer, queryablesDocument)
}

// propertiesDocument answers with a schema of some of a layer's properties. The document is kept only if the configuration
// lists the properties, because otherwise they come from the data source and can change.
func (x *exchange) propertiesDocument(ctx context.Context, layer *registry.Layer, document func(base string, layer *model.Layer) object) {
	if len(layer.Definition().Properties) > 0 {
		x.page(x.h.offers.schema, func() any { return document(x.base, x.localized(layer.Definition())) })
		return
	}
	definition, err := x.described(ctx, layer)
	if err != nil {
		x.fail(layer.Definition(), err)
		return
	}
	x.send(x.h.offers.schema, func() (*page, error) { return newPage(document(x.base, x.localized(definition))) })
}

// queryablesDocument returns the JSON Schema of the queryables: the properties that are parameters of the collection's
// items, and the geometry, which the parameter bbox searches.
func queryablesDocument(base string, layer *model.Layer) object {
	document := propertiesSchema(base, layer, "queryables", filterable(layer))
	properties, _ := document["properties"].(object)
	if name := geometryName(layer); properties[name] == nil {
		properties[name] = geometrySchema(layer)
	}
	return document
}

// propertiesSchema returns the JSON Schema of the given properties. The path below the collection becomes part of its
// $id.
func propertiesSchema(base string, layer *model.Layer, path string, shown []model.Property) object {
	properties := object{}
	for _, p := range shown {
		schema := propertySchema(p.Type)
		if alias := p.Alias(); alias != "" {
			schema["title"] = alias
		}
		setText(schema, "description", p.Description)
		properties[p.Name] = schema
	}
	return object{
		"$schema": draft, "$id": collectionURL(base, layer.ID) + "/" + path,
		"type": "object", "title": titleOf(layer), "properties": properties, "additionalProperties": false,
	}
}

// geometrySchema describes a layer's geometry as OGC 23-058r1 does, because JSON Schema has no type for geometries.
func geometrySchema(layer *model.Layer) object {
	return object{
		"title": "Geometry", "format": "geometry-" + geometryFormat(layer.GeometryType), "x-ogc-role": "primary-geometry",
	}
}

func geometryName(layer *model.Layer) string {
	if layer.GeometryColumn != "" {
		return layer.GeometryColumn
	}
	return "geometry"
}

// geometryFormat returns the last part of the name of a geometry format, such as point, multipolygon or any. Layers of lines
// or polygons may also contain multi-geometries (see geo.FitsType).
func geometryFormat(geometryType string) string {
	name := strings.ToLower(geometryType)
	switch name {
	case "", "geometry":
		return "any"
	case "linestring", "polygon":
		return name + "-or-multi" + name
	default:
		return name
	}
}
