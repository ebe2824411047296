package ogc

import (
	"github.com/dustin/go-humanize/english"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// apiParameters returns the parameters as the requirements /req/core/fc-limit-definition, fc-bbox-definition and
// fc-time-definition prescribe them.
func apiParameters(settings model.OgcSettings, layers []*registry.Layer) object {
	return object{
		"collectionId": object{"name": "collectionId", "in": "path", "required": true, "schema": idSchema(layers)},
		"featureId":    object{"name": "featureId", "in": "path", "required": true, "schema": object{"type": "string"}},
		"tileMatrix": object{"name": "tileMatrix", "in": "path", "required": true, "description": "Level of the tile: 0 is the whole world.",
			"schema": object{"type": "string", "pattern": "^(1?[0-9]|2[0-4])$"}},
		"tileRow": object{"name": "tileRow", "in": "path", "required": true, "description": "Row of the tile, from the north.",
			"schema": object{"type": "integer", "minimum": 0}},
		"tileCol": object{"name": "tileCol", "in": "path", "required": true, "description": "Column of the tile, from the west.",
			"schema": object{"type": "integer", "minimum": 0}},
		"tilesetFormat": query("f", "Format of the response.", object{"type": "string", "enum": []string{"json", "tilejson"}}),
		"tileFormat":    query("f", "Format of the response.", object{"type": "string", "enum": []string{"mvt"}}),
		"limit": query("limit", "Most features in a page.", object{
			"type": "integer", "minimum": 1, "maximum": settings.MaxLimit, "default": settings.DefaultLimit}),
		"collectionsLimit": query("limit", "The largest number of collections in the list. Without it, the list has all.", object{"type": "integer", "minimum": 1}),
		"offset":           query("offset", "Number of features or collections to skip.", object{"type": "integer", "minimum": 0, "default": 0}),
		cursorParameter:    query(cursorParameter, "Where the page continues. The links next and prev have it.", object{"type": "string"}),
		pageVersionParameter: query(pageVersionParameter, "The edition to which the page and its links next and prev are pinned, "+
			"or latest for the current one. Another edition gets the status 400.", object{"type": "string"}),
		searchParameter: query(searchParameter, "Only collections with all of these words in their id, title, description or keywords; case-insensitive.",
			object{"type": "string"}),
		"tileVersion": query(tileVersionParameter, "A version for caches, from the TileJSON. The response is always the active version.", object{"type": "string"}),
		"bbox": query("bbox", "Only features that meet this box: longitudes and latitudes in WGS 84 unless bbox-crs says otherwise, and heights, which select nothing. "+
			"A box whose first longitude is greater than its second crosses the antimeridian.", object{
			"type": "array", "minItems": 4, "maxItems": 6, "items": object{"type": "number"},
			"oneOf": []object{{"minItems": 4, "maxItems": 4}, {"minItems": 6, "maxItems": 6}}}),
		"bbox-crs": query("bbox-crs", "CRS of bbox: one of the collection's list crs; CRS84 if it is not given.", object{
			"type": "string", "format": "uri", "default": crs84}),
		"crs": query("crs", "CRS of the coordinates in the response: one of the collection's list crs; CRS84 if it is not given.", object{
			"type": "string", "format": "uri", "default": crs84}),
		"datetime": query("datetime", "Only features of this time: a date, a date-time, or an interval start/end with .. for an open side. "+
			"Collections without a temporal property are not limited by it. Those with several refuse it, unless one is their time.", object{"type": "string"}),
		"filter": query("filter", "Only features that meet this condition in CQL2, such as name LIKE 'San%' AND population > 1000000.",
			object{"type": "string"}),
		"filter-lang": query("filter-lang", "Language of filter.", object{"type": "string", "enum": []string{langText, langJSON}, "default": langText}),
		"filter-crs": query("filter-crs", "CRS of the areas in filter: one of the collection's list crs; CRS84 if it is not given.", object{
			"type": "string", "format": "uri", "default": crs84}),
		sortParameter: query(sortParameter, "Properties to sort by, each with - before it for descending order; the collection's sortables list the possible ones. "+
			"Features without a value come last.", object{
			"type": "array", "minItems": 1, "maxItems": maxSortKeys, "items": object{"type": "string", "minLength": 1}}),
		shownParameter: query(shownParameter, "Properties that the features have in the response, separated by commas. Without the parameter, "+
			"features have all properties; with an empty one, none.", object{"type": "array", "items": object{"type": "string"}}),
		skipGeometryParameter: query(skipGeometryParameter, "Leaves the geometries out of the response.", object{"type": "boolean", "default": false}),
		"documentFormat":      query("f", "Format of the response.", object{"type": "string", "enum": []string{"json"}}),
		"format": query("f", "Format of the response; the header Accept decides otherwise.", object{
			"type": "string", "enum": []string{"geojson", "json"}}),
		"itemsFormat": query("f", "Format of the response; the header Accept decides otherwise. "+
			english.WordSeries(downloadNames(), "and")+" are downloads of all selected features, or of as many as limit says.",
			object{"type": "string", "enum": append([]string{"geojson", "json"}, downloadNames()...)}),
	}
}

func query(name, description string, schema object) object {
	return object{"name": name, "in": "query", "required": false, "style": "form", "explode": false,
		"description": description, "schema": schema}
}

// anyFilter is one parameter that stands for the filters by any property, for collections whose properties are not
// listed.
func anyFilter() object {
	return object{"name": "values", "in": "query", "required": false, "style": "form", "explode": true,
		"description": "Only features whose property of that name has this value.",
		"schema":      object{"type": "object", "additionalProperties": object{"type": "string"}}}
}

func idSchema(layers []*registry.Layer) object {
	schema := object{"type": "string"}
	if len(layers) > 0 && len(layers) <= maxDescribed {
		var ids []string
		for _, layer := range layers {
			ids = append(ids, layer.Definition().ID)
		}
		schema["enum"] = ids
	}
	return schema
}

// propertySchema returns the JSON Schema for values of a property type.
func propertySchema(propertyType string) object {
	switch propertyType {
	case "integer", "number", "boolean":
		return object{"type": propertyType}
	case "date":
		return object{"type": "string", "format": "date"}
	case "datetime":
		return object{"type": "string", "format": "date-time"}
	case "uuid", "time":
		return object{"type": "string", "format": propertyType}
	case "json":
		return object{}
	}
	return object{"type": "string"}
}

func apiSchemas() object {
	text := object{"type": "string"}
	ref := func(name string) object { return object{"$ref": "#/components/schemas/" + name} }
	list := func(of object) object { return object{"type": "array", "items": of} }
	of := func(required []string, properties object) object {
		return object{"type": "object", "required": required, "properties": properties}
	}
	whole := object{"type": "integer", "minimum": 0}
	return object{
		"link":        of([]string{"href", "rel"}, object{"href": text, "rel": text, "type": text, "title": text}),
		"exception":   of([]string{"code"}, object{"type": text, "title": text, "status": whole, "detail": text, "code": text, "description": text}),
		"landing":     of([]string{"links"}, object{"title": text, "description": text, "links": list(ref("link"))}),
		"conformance": of([]string{"conformsTo"}, object{"conformsTo": list(text)}),
		"collections": of([]string{"links", "collections"}, object{"links": list(ref("link")), "collections": list(ref("collection")), "numberMatched": whole}),
		"collection": of([]string{"id", "links"}, object{"id": text, "title": text, "description": text, "links": list(ref("link")),
			"extent": object{"type": "object"}, "itemType": text, "crs": list(text), "storageCrs": text, "updated": object{"type": "string", "format": "date-time"}}),
		"featureCollection": of([]string{"type", "features"}, object{"type": object{"type": "string", "enum": []string{"FeatureCollection"}},
			"features": list(ref("feature")), "links": list(ref("link")), "numberMatched": whole, "numberReturned": whole,
			"timeStamp": object{"type": "string", "format": "date-time"}}),
		"feature": of([]string{"type", "geometry", "properties"}, object{"type": object{"type": "string", "enum": []string{"Feature"}},
			"id":         object{"oneOf": []object{{"type": "string"}, {"type": "integer"}}},
			"geometry":   object{"type": "object", "nullable": true},
			"properties": object{"type": "object", "nullable": true}, "links": list(ref("link"))}),
	}
}
