package ogc

import (
	"net/url"
	"strings"
)

// The routes, as observations name them.
const (
	routeUnknown     = "unknown"
	routeLanding     = "landing"
	routeConformance = "conformance"
	routeAPI         = "api"
	routeCollections = "collections"
	routeCollection  = "collection"
	routeQueryables  = "queryables"
	routeSortables   = "sortables"
	routeSchema      = "schema"
	routeItems       = "items"
	routeItem        = "item"
	routeFile        = "file"

	routeFeatureSchema = "feature-schema"

	routeMatrixSets = "tile-matrix-sets"
	routeMatrixSet  = "tile-matrix-set"
	routeTilesets   = "tilesets"
	routeTileset    = "tileset"
	routeTile       = "tile"
)

// standardPrefix is the path at which the first configured environment is served.
const standardPrefix = "/ogc"

// versionedPrefix is the same for clients of a Honua.Server.
const versionedPrefix = "/v1/ogc"

// allowed are the methods of every resource.
const allowed = "GET, HEAD, OPTIONS"

// target is the resource that a path names.
type target struct {
	route       string
	environment string
	prefix      string // path of the landing page, as the client escaped it
	collection  string
	feature     string
	file        string
	checksum    string    // of the file, if the path names one
	key         string    // likewise; see fileKey
	exact       bool      // the path has exactPrefix
	tile        [3]string // matrix, row and column
}

// parseTarget finds the resource of a path. The path must still be escaped, because identifiers may contain any
// character, even a slash. Paths without an environment belong to the standard one.
func parseTarget(path, standard string) (target, bool) {
	at := target{environment: standard, prefix: standardPrefix}
	if rest, ok := strings.CutPrefix(path, "/environments/"); ok {
		name, _, _ := strings.Cut(rest, "/")
		environment, err := url.PathUnescape(name)
		if err != nil {
			return at, false
		}
		at.environment = environment
		at.prefix = "/environments/" + name + "/ogc"
	} else if strings.HasPrefix(path, versionedPrefix) {
		at.prefix = versionedPrefix
	}
	rest, ok := strings.CutPrefix(path, at.prefix)
	if !ok {
		return at, false
	}
	switch rest {
	case "", "/":
		at.route = routeLanding
	case "/conformance":
		at.route = routeConformance
	case "/api":
		at.route = routeAPI
	case "/collections":
		at.route = routeCollections
	case "/tileMatrixSets":
		at.route = routeMatrixSets
	case "/tileMatrixSets/" + webMercatorQuad:
		at.route = routeMatrixSet
	default:
		return at.within(rest)
	}
	return at, true
}

// isStandard reports whether the path names no environment.
func (at target) isStandard() bool {
	return at.prefix == standardPrefix || at.prefix == versionedPrefix
}

// within reads the part of a path that begins with /collections/, or with /{service}/collections/ as in Honua.Server.
func (at target) within(rest string) (target, bool) {
	service, rest, ok := strings.Cut(rest, "/collections/")
	if service != "" {
		ok = ok && strings.LastIndex(service, "/") == 0
		rest = service[1:] + "::" + rest
	}
	if !ok {
		return at, false
	}
	parts := strings.Split(rest, "/")
	for i, part := range parts {
		text, err := url.PathUnescape(part)
		if err != nil || text == "" {
			return at, false
		}
		parts[i] = text
	}
	at.collection = parts[0]
	switch {
	case len(parts) == 1:
		at.route = routeCollection
	case len(parts) == 2 && parts[1] == "queryables":
		at.route = routeQueryables
	case len(parts) == 2 && parts[1] == "sortables":
		at.route = routeSortables
	case len(parts) == 2 && parts[1] == "schema":
		at.route = routeSchema
	case len(parts) == 3 && parts[1] == "schema" && parts[2] == "feature":
		at.route = routeFeatureSchema
	case len(parts) == 2 && parts[1] == "items":
		at.route = routeItems
	case len(parts) == 3 && parts[1] == "items":
		at.route = routeItem
		at.feature = parts[2]
	case len(parts) == 3 && parts[1] == "files":
		at.route = routeFile
		at.file = parts[2]
	case len(parts) == 4 && parts[1] == "files" && strings.HasPrefix(parts[2], keyPrefix):
		at.route = routeFile
		at.key = parts[2]
		at.file = parts[3]
	case len(parts) == 4 && parts[1] == "files" && strings.HasPrefix(parts[2], exactPrefix):
		at.route = routeFile
		at.key = keyPrefix + strings.TrimPrefix(parts[2], exactPrefix)
		at.exact = true
		at.file = parts[3]
	case len(parts) == 4 && parts[1] == "files":
		at.route = routeFile
		at.checksum = parts[2]
		at.file = parts[3]
	case parts[1] == "tiles":
		return at.ofTiles(parts[2:])
	default:
		return at, false
	}
	return at, true
}

// ofTiles reads the part of a path below the tiles of a collection.
func (at target) ofTiles(parts []string) (target, bool) {
	if len(parts) > 0 && parts[0] != webMercatorQuad {
		return at, false
	}
	switch len(parts) {
	case 0:
		at.route = routeTilesets
	case 1:
		at.route = routeTileset
	case 4:
		at.route = routeTile
		at.tile = [3]string(parts[1:])
	default:
		return at, false
	}
	return at, true
}
