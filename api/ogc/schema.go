package ogc

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

const (
	// relSchema is the relation of the link from a collection to the schema of its features (OGC 23-058r1, 10).
	relSchema = "http://www.opengis.net/def/rel/ogc/1.0/schema"
	// relDescribedBy is the relation of the link to the schema of a feature in GeoJSON. GDAL finds it only in this spelling;
	// for others upper and lower case mean the same (RFC 8288, 2.1.1).
	relDescribedBy = "describedBy"

	draft = "https://json-schema.org/draft/2020-12/schema"
)

// member is one member of a JSON object whose order matters: clients show the columns of a table as its schema lists them.
type member struct {
	name  string
	value any
}

type members []member

// MarshalJSON writes the members in their order.
func (m members) MarshalJSON() ([]byte, error) {
	var out bytes.Buffer
	out.WriteByte('{')
	for i, one := range m {
		if i > 0 {
			out.WriteByte(',')
		}
		name, err := json.Marshal(one.name)
		if err != nil {
			return nil, err
		}
		value, err := encode(one.value)
		if err != nil {
			return nil, err
		}
		out.Write(append(name, ':'))
		out.Write(value)
	}
	out.WriteByte('}')
	return out.Bytes(), nil
}

// schema answers with the schema of a collection's features. It comes from the data source and can change, so it is not
// kept.
func (x *exchange) schema(ctx context.Context, layer *registry.Layer) {
	description, err := layer.Describe(ctx)
	if err != nil {
		x.fail(layer.Definition(), err)
		return
	}
	x.send(x.h.offers.schema, func() (*page, error) {
		definition, description := x.localizedDescription(layer, description)
		if x.at.route == routeFeatureSchema {
			return newPage(featureSchema(x.base, definition, description))
		}
		return newPage(schemaDocument(x.base, definition, description))
	})
}

// schemaDocument returns the logical schema of a collection's features: properties and geometry side by side, with their
// roles.
func schemaDocument(base string, layer *model.Layer, description *geo.Description) members {
	times := geo.TimeColumns(layer, description.Properties)
	spatial := geometryName(layer)
	var properties members
	identified := false
	for i, p := range description.Properties {
		schema := propertySchema(p.Type)
		schema["x-ogc-propertySeq"] = i + 1 // gives the order, because QGIS sorts members by name
		if p.Type == "json" {
			schema["type"] = anyType()
		}
		if alias := p.Alias(); alias != "" {
			schema["title"] = alias
		}
		setText(schema, "description", p.Description)
		switch {
		case p.Name == "":
		case p.Name == layer.IDColumn, p.Name == description.Key, "properties."+p.Name == description.Key:
			schema["x-ogc-role"] = "id"
			identified = true
		default:
			setText(schema, "x-ogc-role", timeRole(p.Name, times))
		}
		if p.Name == spatial {
			spatial = ""
		}
		properties = append(properties, member{p.Name, schema})
	}
	if spatial != "" {
		properties = append(properties, member{spatial, geometrySchema(layer)})
	}
	if taken := slices.ContainsFunc(properties, func(m member) bool { return m.name == "id" }); description.TextIDs && !identified && !taken {
		properties = append(properties, member{"id", object{
			"type": "string", "title": "Id", "readOnly": true, "x-ogc-role": "id", "x-ogc-propertySeq": len(description.Properties) + 1,
		}})
	}
	return members{
		{"$schema", draft}, {"$id", collectionURL(base, layer.ID) + "/schema"}, {"type", "object"}, {"title", titleOf(layer)},
		{"properties", properties}, {"additionalProperties", false},
	}
}

// featureSchema returns the schema of one feature in GeoJSON, for programs that make the columns of a table from it.
func featureSchema(base string, layer *model.Layer, description *geo.Description) members {
	var properties members
	for _, p := range description.Properties {
		properties = append(properties, member{p.Name, columnSchema(p, description)})
	}
	if properties == nil {
		properties = members{}
	}
	return members{
		{"$schema", draft}, {"$id", collectionURL(base, layer.ID) + "/schema/feature"}, {"type", "object"}, {"title", titleOf(layer)},
		{"required", []string{"type", "geometry", "properties"}},
		{"properties", members{
			{"type", object{"type": "string", "enum": []string{"Feature"}}},
			{"id", object{"type": []string{"string", "integer"}}},
			{"geometry", shapeSchema(layer)},
			{"properties", members{{"type", "object"}, {"properties", properties}}},
		}},
	}
}

// shapeSchema returns the schema of a geometry in GeoJSON. Layers of lines or polygons may also contain multi-geometries
// (see geo.FitsType).
func shapeSchema(layer *model.Layer) object {
	names := map[string][]string{
		"point": {"Point"}, "linestring": {"LineString", "MultiLineString"}, "polygon": {"Polygon", "MultiPolygon"},
		"multipoint": {"MultiPoint"}, "multilinestring": {"MultiLineString"}, "multipolygon": {"MultiPolygon"}, "geometrycollection": {"GeometryCollection"},
	}[strings.ToLower(layer.GeometryType)]
	shape := object{"type": "object"}
	if names != nil {
		shape["properties"] = object{"type": object{"type": "string", "enum": names}}
	}
	return object{"oneOf": []object{{"type": "null"}, shape}}
}

// columnSchema returns the schema of a property's values in such a form that GDAL makes a column that can hold all of them.
// GDAL reads "integer" as 32 bits and "number" as a floating-point number, and makes a text column if there are several types
// (ogroapifdriver.cpp, BuildExampleRecursively).
func columnSchema(p model.Property, description *geo.Description) object {
	bits := description.Bits[p.Name]
	switch {
	case p.Type == "json" && slices.Contains(description.TextLists, p.Name):
		return object{"type": "array", "items": object{"type": "string"}}
	case p.Type == "json":
		return object{"type": anyType()}
	case p.Type != "integer" || bits == 32:
		return propertySchema(p.Type)
	case bits == 64:
		return object{"type": []string{"integer", "null"}}
	}
	return object{"type": "number", "multipleOf": 1}
}

func anyType() []string { return []string{"object", "array", "string", "number", "boolean", "null"} }
