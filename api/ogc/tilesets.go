package ogc

import (
	"context"
	"math"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

const (
	webMercatorQuad = "WebMercatorQuad"
	// matrixSetURI is where the OGC describes the tile matrix set.
	matrixSetURI = "http://www.opengis.net/def/tilematrixset/OGC/1.0/" + webMercatorQuad

	relTilingScheme  = "http://www.opengis.net/def/rel/ogc/1.0/tiling-scheme"
	relTilingSchemes = "http://www.opengis.net/def/rel/ogc/1.0/tiling-schemes"
	relVectorTiles   = "http://www.opengis.net/def/rel/ogc/1.0/tilesets-vector"
	relGeodata       = "http://www.opengis.net/def/rel/ogc/1.0/geodata"
)

const mercatorURI = epsgPrefix + "3857"

func matrixSetsDocument(base string) object {
	at := base + "/tileMatrixSets"
	return object{
		"links": []link{{Href: at, Rel: "self", Type: typeJSON, Title: "This document"}},
		"tileMatrixSets": []object{{
			"id": webMercatorQuad, "title": "Web Mercator of the whole world", "uri": matrixSetURI, "crs": mercatorURI,
			"links": []link{{Href: at + "/" + webMercatorQuad, Rel: "self", Type: typeJSON, Title: webMercatorQuad}},
		}},
	}
}

// matrixSetDocument describes the tiles as OGC 17-083r4 does, in annex D.1.
func matrixSetDocument() object {
	const (
		edge  = 20037508.3427892
		pixel = 0.00028 // metres, by definition
	)
	matrices := make([]object, geo.TileMatrices)
	for i := range matrices {
		width := 1 << i
		cell := 2 * math.Pi * 6378137 / 256 / float64(width)
		matrices[i] = object{
			"id": strconv.Itoa(i), "scaleDenominator": cell / pixel, "cellSize": cell, "cornerOfOrigin": "topLeft", "pointOfOrigin": []float64{-edge, edge},
			"tileWidth": 256, "tileHeight": 256, "matrixWidth": width, "matrixHeight": width,
		}
	}
	return object{
		"id": webMercatorQuad, "title": "Web Mercator of the whole world", "uri": matrixSetURI, "crs": mercatorURI, "orderedAxes": []string{"X", "Y"},
		"wellKnownScaleSet": "http://www.opengis.net/def/wkss/OGC/1.0/GoogleMapsCompatible",
		"boundingBox":       object{"lowerLeft": []float64{-edge, -edge}, "upperRight": []float64{edge, edge}, "crs": mercatorURI, "orderedAxes": []string{"X", "Y"}},
		"tileMatrices":      matrices,
	}
}

func tilesetsDocument(base string, layer *model.Layer) object {
	at := collectionURL(base, layer.ID) + "/tiles"
	return object{
		"links": []link{{Href: at, Rel: "self", Type: typeJSON, Title: "This document"}},
		"tilesets": []object{{
			"title": titleOf(layer), "dataType": "vector", "crs": mercatorURI, "tileMatrixSetURI": matrixSetURI,
			"links": []link{
				{Href: at + "/" + webMercatorQuad, Rel: "self", Type: typeJSON, Title: "Tileset"},
				{Href: base + "/tileMatrixSets/" + webMercatorQuad, Rel: relTilingScheme, Type: typeJSON, Title: webMercatorQuad},
			},
		}},
	}
}

// tileset answers with the description of a collection's tiles, as OGC API - Tiles or as TileJSON defines it.
func (x *exchange) tileset(ctx context.Context, layer *registry.Layer) {
	chosen, ok := x.chooseFormat(x.h.offers.tileset)
	if !ok {
		return
	}
	description, err := layer.Describe(ctx)
	if err != nil {
		x.fail(layer.Definition(), err)
		return
	}
	query, err := x.tileQuery(ctx, layer)
	if err != nil {
		x.fail(layer.Definition(), err)
		return
	}
	x.documents.catalog.Locate(ctx, layer)
	x.send(x.h.offers.tileset, func() (*page, error) {
		definition, description := x.localizedDescription(layer, description)
		if chosen.mediaType == typeTileJSON {
			return newPage(tileJSON(x.base, query, definition, description, boxOf(layer)))
		}
		return newPage(tilesetDocument(x.base, query, definition, description, boxOf(layer)))
	})
}

// templated is a link whose URL contains variables.
type templated struct {
	link

	Templated bool `json:"templated"`
}

func tilesetDocument(base, query string, layer *model.Layer, description *geo.Description, box []float64) object {
	collection := collectionURL(base, layer.ID)
	at := collection + "/tiles/" + webMercatorQuad
	properties := object{}
	for _, p := range description.Properties {
		schema := propertySchema(p.Type)
		if schema["type"] == nil {
			schema["type"] = "string" // tiles contain such values as text
		}
		setText(schema, "description", p.Description)
		properties[p.Name] = schema
	}
	content := object{
		"id": layer.ID, "title": titleOf(layer), "dataType": "vector", "propertiesSchema": object{"type": "object", "properties": properties},
		"links": []link{{Href: collection, Rel: relGeodata, Type: typeJSON, Title: titleOf(layer)}},
	}
	kind := strings.TrimPrefix(strings.ToLower(layer.GeometryType), "multi")
	if name := map[string]string{"point": "points", "linestring": "lines", "polygon": "polygons"}[kind]; name != "" {
		content["geometryType"] = name
	}
	document := object{
		"title": titleOf(layer), "dataType": "vector", "crs": mercatorURI, "tileMatrixSetURI": matrixSetURI, "layers": []object{content},
		"links": []any{
			link{Href: at, Rel: "self", Type: typeJSON, Title: "This document"},
			link{Href: at + "?f=tilejson", Rel: "alternate", Type: typeTileJSON, Title: "This document as TileJSON"},
			link{Href: base + "/tileMatrixSets/" + webMercatorQuad, Rel: relTilingScheme, Type: typeJSON, Title: webMercatorQuad},
			link{Href: collection, Rel: relGeodata, Type: typeJSON, Title: titleOf(layer)},
			templated{link{Href: at + "/{tileMatrix}/{tileRow}/{tileCol}" + query, Rel: "item", Type: typeTile, Title: "Tiles"}, true},
		},
	}
	if first, last := layer.ZoomRange(); first > 0 || last < geo.TileMatrices-1 {
		content["minTileMatrix"] = strconv.Itoa(first)
		content["maxTileMatrix"] = strconv.Itoa(last)
		document["tileMatrixSetLimits"] = matrixLimits(first, last)
	}
	setText(document, "description", layer.Description)
	setText(document, "attribution", attributionOf(layer.Terms))
	setText(document, "license", layer.Terms.License.Name)
	if box != nil {
		document["boundingBox"] = object{"lowerLeft": box[:len(box)/2][:2], "upperRight": box[len(box)/2:][:2], "crs": crs84}
	}
	return document
}

// matrixLimits lists the zoom levels that have tiles, each with all its rows and columns.
func matrixLimits(first, last int) (limits []object) {
	for zoom := first; zoom <= last; zoom++ {
		end := 1<<zoom - 1
		limits = append(limits, object{
			"tileMatrix": strconv.Itoa(zoom), "minTileRow": 0, "maxTileRow": end, "minTileCol": 0, "maxTileCol": end,
		})
	}
	return limits
}

// tileJSON returns the description of tiles that MapLibre, Leaflet and others read
// (https://github.com/mapbox/tilejson-spec, version 3.0.0). query ends the URL of the tiles.
func tileJSON(base, query string, layer *model.Layer, description *geo.Description, box []float64) object {
	first, last := layer.ZoomRange()
	fields := object{}
	for _, p := range description.Properties {
		fields[p.Name] = map[string]string{"integer": "Number", "number": "Number", "boolean": "Boolean"}[p.Type]
		if fields[p.Name] == "" {
			fields[p.Name] = "String"
		}
	}
	document := object{
		"tilejson": "3.0.0", "name": titleOf(layer), "scheme": "xyz", "minzoom": first, "maxzoom": last,
		"tiles": []string{collectionURL(base, layer.ID) + "/tiles/" + webMercatorQuad + "/{z}/{y}/{x}" + query},
		"vector_layers": []object{{
			"id": layer.ID, "description": layer.Description, "fields": fields, "minzoom": first, "maxzoom": last,
		}},
	}
	setText(document, "description", layer.Description)
	setText(document, "attribution", creditOf(layer.Terms))
	if box != nil {
		half := len(box) / 2
		west := box[0]
		east := box[half]
		if west > east { // bounds must not cross the antimeridian (3.5)
			west = -180
			east = 180
		}
		document["bounds"] = []float64{west, max(box[1], -85.051129), east, min(box[half+1], 85.051129)}
	}
	return document
}

// tilePaths returns the paths of the API definition for tiles. The operation ids end as table 11 of OGC 20-057 requires.
func tilePaths() map[string]any {
	anything := object{"schema": object{"type": "object"}}
	document := func(description string) object {
		return object{"description": description, "content": object{typeJSON: anything}}
	}
	tileset := document("The tileset")
	tileset["content"].(object)[typeTileJSON] = anything
	tile := get("honua.collection.vector.getTile", "A vector tile", append(references("collectionId", "tileMatrix", "tileRow", "tileCol", "tileFormat", "tileVersion"),
		append(references(append(tileParams(), shownParameter)...), anyFilter())...), object{
		"description": "The tile", "content": object{typeTile: object{"schema": object{"type": "string", "format": "binary"}}},
	})
	tile["get"].(object)["responses"].(object)["204"] = object{"description": "The tile is empty"}
	const tiles = "/collections/{collectionId}/tiles"
	return map[string]any{
		"/tileMatrixSets":                    get("getTileMatrixSetsList", "Tile matrix sets", references("documentFormat"), document("The tile matrix sets")),
		"/tileMatrixSets/" + webMercatorQuad: get("getTileMatrixSet", "The tiles of "+webMercatorQuad, references("documentFormat"), document("The tile matrix set")),
		tiles:                                get("honua.collection.vector.getTileSetsList", "Tilesets of a collection", references("collectionId", "documentFormat"), document("The tilesets")),
		tiles + "/" + webMercatorQuad:        get("honua.collection.vector.getTileSet", "What the tiles of a collection are", references("collectionId", "tilesetFormat"), tileset),
		tiles + "/" + webMercatorQuad + "/{tileMatrix}/{tileRow}/{tileCol}": tile,
	}
}
