package ogc

import (
	"maps"
	"net/url"
	"slices"

	"github.com/dustin/go-humanize/english"

	"github.com/honua-io/honua-gitops/internal/model"
)

// maxDescribed is how many collections the API definition describes one by one. If there are more, one general
// description covers them all, so that the document stays readable.
const maxDescribed = 200

// object is a JSON object; its keys are written in alphabetical order.
type object = map[string]any

// apiDocument returns the OpenAPI 3.0 definition of the API for the layers that the sender may see.
func (x *exchange) apiDocument() any {
	c := x.documents.catalog
	layers := x.layers()
	private := x.documents.private
	settings := c.Model().Settings.Ogc
	paths := object{
		"/":                           get("landing", "Landing page", references("documentFormat"), reply("The landing page", "landing")),
		"/conformance":                get("conformance", "Conformance classes", references("documentFormat"), reply("The classes", "conformance")),
		"/api":                        get("api", "API definition", references("documentFormat"), apiReply()),
		"/collections":                get("collections", "Collections", references(searchParameter, "collectionsLimit", "offset", "documentFormat"), reply("The collections", "collections")),
		"/collections/{collectionId}": get("collection", "One collection", references("collectionId", "documentFormat"), reply("The collection", "collection")),
		"/collections/{collectionId}/queryables": get("queryables", "Properties by which features can be selected",
			references("collectionId", "documentFormat"), schemaReply()),
		"/collections/{collectionId}/sortables": get("sortables", "Properties by which features can be sorted",
			references("collectionId", "documentFormat"), schemaReply()),
		"/collections/{collectionId}/schema": get("schema", "What features look like",
			references("collectionId", "documentFormat"), schemaReply()),
		"/collections/{collectionId}/schema/feature": get("feature-schema", "Schema of a feature in GeoJSON",
			references("collectionId", "documentFormat"), schemaReply()),
		"/collections/{collectionId}/items": get("items", "Features of a collection",
			append(append(references("collectionId"), itemReferences()...), anyFilter()), itemsReply()),
		"/collections/{collectionId}/items/{featureId}": get("item", "One feature",
			references("collectionId", "featureId", "crs", skipGeometryParameter, "format"), featuresReply("feature")),
	}
	maps.Copy(paths, tilePaths())
	if x.offersFiles() {
		maps.Copy(paths, filePaths())
	}
	if len(layers) <= maxDescribed {
		for _, layer := range layers {
			definition := x.localized(layer.Definition())
			items := describedItems(definition)
			if _, isPrivate := private[layer]; isPrivate {
				operationOf(items)["security"] = securityRequirements()
			}
			paths["/collections/"+url.PathEscape(definition.ID)+"/items"] = items
		}
	}
	info := object{
		"title": x.catalogTitle(), "version": c.Digest(),
		"description": "OGC API - Features 1.0 (Core, GeoJSON, CRS, queryables, filters in CQL2, sorting) of the environment " + c.Environment() + ".",
	}
	if license := c.Model().About.Terms.License; license.Name != "" {
		named := object{"name": license.Name}
		setText(named, "url", license.URL)
		info["license"] = named
	}
	addPublisher(info, x.documents.languages.about, x.locale.tag)
	parameters := apiParameters(settings, layers)
	if x.documents.languages.stated() {
		parameters[languageParameter] = query(languageParameter,
			"Language of titles and descriptions, such as fr; the header Accept-Language decides otherwise.", object{"type": "string"})
		addLanguageParameter(paths)
	}
	components := object{
		"parameters": parameters,
		"schemas":    apiSchemas(),
		"responses":  object{"Problem": problemReply()},
	}
	document := object{
		"openapi":    "3.0.3",
		"info":       info,
		"servers":    []object{{"url": x.base}},
		"paths":      paths,
		"components": components,
	}
	if len(private) > 0 {
		components["securitySchemes"] = securitySchemes()
		document["security"] = append([]object{{}}, securityRequirements()...) // the empty one makes credentials optional
		for _, path := range paths {
			responses, _ := operationOf(path)["responses"].(object)
			responses["401"] = object{"$ref": "#/components/responses/Problem"}
		}
	}
	return document
}

// addLanguageParameter adds lang to each operation in which no property has that name.
func addLanguageParameter(paths object) {
	for _, path := range paths {
		operation := operationOf(path)
		parameters, _ := operation["parameters"].([]object)
		if !slices.ContainsFunc(parameters, func(p object) bool { return p["name"] == languageParameter }) {
			operation["parameters"] = append(parameters, references(languageParameter)...)
		}
	}
}

func securitySchemes() object {
	return object{
		"bearer": object{"type": "http", "scheme": "bearer", "description": "A token that may read private layers."},
		"basic":  object{"type": "http", "scheme": "basic", "description": "The same token as the password, with any user name."},
	}
}

// securityRequirements returns the alternatives of which a request has to meet one.
func securityRequirements() []object {
	return []object{{"bearer": []string{}}, {"basic": []string{}}}
}

// operationOf returns the only operation of a result of get.
func operationOf(path any) object {
	item, _ := path.(object)
	operation, _ := item["get"].(object)
	return operation
}

// describedItems returns the path of one collection's items, with a parameter for each property that can be filtered
// by.
func describedItems(layer *model.Layer) object {
	parameters := itemReferences()
	for _, p := range filterable(layer) {
		parameters = append(parameters, object{
			"name": p.Name, "in": "query", "required": false, "style": "form", "explode": false,
			"description": "Only features whose property has this value.", "schema": propertySchema(p.Type),
		})
	}
	properties := object{}
	for _, p := range layer.Properties {
		schema := propertySchema(p.Type)
		schema["nullable"] = true
		setText(schema, "description", p.Description)
		properties[p.Name] = schema
	}
	if len(layer.Properties) == 0 {
		parameters = append(parameters, anyFilter())
	}
	answer := itemsReply()
	operation := get("items-"+layer.ID, "Features of "+titleOf(layer), parameters, answer)
	operationOf(operation)["x-feature-properties"] = object{"type": "object", "properties": properties}
	return operation
}

func get(id, summary string, parameters []object, answer object) object {
	problem := object{"$ref": "#/components/responses/Problem"}
	responses := object{"200": answer, "304": object{"description": "Not modified"}}
	for _, status := range []string{"400", "404", "406", "500", "503"} {
		responses[status] = problem
	}
	return object{"get": object{
		"operationId": id, "summary": summary, "parameters": parameters, "responses": responses,
	}}
}

// itemReferences returns references to the parameters that the items of every collection have.
func itemReferences() []object {
	return references(
		"limit", "offset", cursorParameter, pageVersionParameter, "bbox", "bbox-crs", "datetime",
		"filter", "filter-lang", "filter-crs", sortParameter, shownParameter, skipGeometryParameter, "crs", "itemsFormat",
	)
}

func references(names ...string) []object {
	var all []object
	for _, name := range names {
		all = append(all, object{"$ref": "#/components/parameters/" + name})
	}
	return all
}

func reply(description, schema string) object {
	return object{"description": description, "content": object{typeJSON: schemaOf(schema)}}
}

func featuresReply(schema string) object {
	return object{
		"description": "GeoJSON",
		"headers": object{
			"Content-Crs": textHeader("Identifier of the CRS of the coordinates, in angle brackets."),
			editionHeader: textHeader("The edition of the features, if the collection has editions."),
		},
		"content": object{typeGeoJSON: schemaOf(schema), typeJSON: schemaOf(schema)},
	}
}

// itemsReply describes the response of items: a page of features, or a file with all of them.
func itemsReply() object {
	answer := featuresReply("featureCollection")
	pages, _ := answer["content"].(object)
	content := downloadContent(routeItems)
	maps.Copy(content, pages) // GeoJSON is both, and keeps the schema of a page
	answer["content"] = content
	return answer
}

// downloadContent describes the downloads of a route, by media type.
func downloadContent(route string) object {
	content := object{}
	for _, f := range downloadsOf(route) {
		content[f.mediaType] = object{"schema": object{"type": "string", "format": "binary"}}
	}
	return content
}

// filePaths returns the OpenAPI paths for the files of a layer's edition.
func filePaths() object {
	file := func(description string) object {
		return object{
			"description": description, "content": downloadContent(routeFile),
			"headers": object{
				editionHeader:      textHeader("The edition of the features."),
				"Content-Location": textHeader("The URL of exactly these bytes."),
				"Repr-Digest":      textHeader("The SHA-256 of the whole file (RFC 9530)."),
			},
		}
	}
	operation := func(id, summary string, parameters []object, problems ...string) object {
		path := get(id, summary, parameters, file("The whole file"))
		responses, _ := operationOf(path)["responses"].(object)
		responses["206"] = file("The bytes that the header Range names")
		for _, status := range problems {
			responses[status] = object{"$ref": "#/components/responses/Problem"}
		}
		return path
	}
	name := object{
		"name": "fileName", "in": "path", "required": true, "schema": object{"type": "string"},
		"description": "The id of the collection, followed by " + english.WordSeries(editionFileNames(""), "or") + ".",
	}
	checksum := object{
		"name": "sha256", "in": "path", "required": true, "schema": object{"type": "string", "pattern": "^([0-9a-f]{64}|(key|exact)-[0-9a-f]+)$"},
		"description": "The SHA-256 of the file, or the key in the portal's link to it. Only the current file is served.",
	}
	exact := operation("file-by-checksum", "The file with a checksum or a key",
		append(references("collectionId"), checksum, name), "410", "412", "416")
	responses, _ := operationOf(exact)["responses"].(object)
	responses["307"] = object{"description": "The key is that of an earlier file, and the request has no header Range"}
	return object{
		"/collections/{collectionId}/files/{fileName}": operation("file", "The current edition as a file",
			append(references("collectionId"), name), "412", "416"),
		"/collections/{collectionId}/files/{sha256}/{fileName}": exact,
	}
}

func textHeader(description string) object {
	return object{"description": description, "schema": object{"type": "string"}}
}

func apiReply() object {
	any := object{"schema": object{"type": "object"}}
	return object{"description": "This document", "content": object{typeOpenAPI: any, typeJSON: any}}
}

func schemaReply() object {
	any := object{"schema": object{"type": "object"}}
	return object{"description": "A JSON Schema", "content": object{typeSchema: any, typeJSON: any}}
}

func problemReply() object {
	return object{"description": "What went wrong (RFC 9457)",
		"content": object{"application/problem+json": schemaOf("exception")}}
}

func schemaOf(name string) object {
	return object{"schema": object{"$ref": "#/components/schemas/" + name}}
}
