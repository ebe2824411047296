package ogc

import (
	"bytes"
	"encoding/json"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/honua-io/honua-gitops/internal/model"
)

// abstractTests returns, by their identifiers, all abstract tests of the conformance classes that the server names: annex A of OGC
// 17-069r4 (core, geojson, oas30), of OGC 18-058r1 (crs), of OGC 19-079r2 (filter), of OGC 21-065r2 (the classes of CQL2) without
// those that need the standard's own data, of OGC 23-058r1 (schemas to sortables), of OGC 24-030 (sorting) and of OGC 20-057
// (tiles, whose classes core and oas30 are called tiles-core and tiles-oas30 here). Some classes of OGC 19-079r2 have requirements
// but no abstract tests; for them there is one test for each requirement.
func abstractTests() map[string]func(*suite) {
	return map[string]func(*suite){
		"/conf/core/http":                   (*suite).http,
		"/conf/core/crs84":                  (*suite).crs84,
		"/conf/core/root-op":                (*suite).rootOp,
		"/conf/core/root-success":           (*suite).rootSuccess,
		"/conf/core/api-definition-op":      (*suite).apiDefinitionOp,
		"/conf/core/api-definition-success": (*suite).apiDefinitionSuccess,
		"/conf/core/conformance-op":         (*suite).conformanceOp,
		"/conf/core/conformance-success":    (*suite).conformanceSuccess,
		"/conf/core/fc-md-op":               (*suite).collectionsOp,
		"/conf/core/fc-md-success":          (*suite).collectionsSuccess,
		"/conf/core/sfc-md-op":              (*suite).collectionOp,
		"/conf/core/sfc-md-success":         (*suite).collectionSuccess,
		"/conf/core/fc-op":                  (*suite).itemsOp,
		"/conf/core/fc-bbox-definition":     func(s *suite) { s.parameter("bbox", "array") },
		"/conf/core/fc-bbox-response":       (*suite).bboxResponse,
		"/conf/core/fc-limit-definition":    func(s *suite) { s.parameter("limit", "integer") },
		"/conf/core/fc-limit-response":      (*suite).limitResponse,
		"/conf/core/fc-time-definition":     func(s *suite) { s.parameter("datetime", "string") },
		"/conf/core/fc-time-response":       (*suite).timeResponse,
		"/conf/core/query-param-unknown":    (*suite).unknownParameter,
		"/conf/core/query-param-invalid":    (*suite).invalidParameter,
		"/conf/core/fc-response":            (*suite).itemsResponse,
		"/conf/core/fc-links":               (*suite).itemsLinks,
		"/conf/core/fc-timeStamp":           (*suite).timeStamp,
		"/conf/core/fc-numberMatched":       (*suite).numberMatched,
		"/conf/core/fc-numberReturned":      (*suite).numberReturned,
		"/conf/core/f-op":                   (*suite).itemOp,
		"/conf/core/f-success":              (*suite).itemSuccess,
		"/conf/core/f-links":                (*suite).itemLinks,

		"/conf/geojson/definition": (*suite).geojsonDefinition,
		"/conf/geojson/content":    (*suite).geojsonContent,

		"/conf/oas30/completeness":     (*suite).oasCompleteness,
		"/conf/oas30/exception-codes":  (*suite).oasExceptionCodes,
		"/conf/oas30/oas-definition-1": (*suite).oasDefinition1,
		"/conf/oas30/oas-definition-2": (*suite).oasDefinition2,
		"/conf/oas30/oas-impl":         (*suite).oasImplementation,
		"/conf/oas30/security":         (*suite).oasSecurity,

		"/conf/crs/crs-uri":                    (*suite).crsURI,
		"/conf/crs/default-crs":                (*suite).defaultCRS,
		"/conf/crs/storageCrs":                 (*suite).storageCRS,
		"/conf/crs/crs-parameter":              (*suite).crsParameter,
		"/conf/crs/crs-parameter-invalid":      (*suite).crsParameterInvalid,
		"/conf/crs/crs-parameter-default":      (*suite).crsParameterDefault,
		"/conf/crs/crs-parameter-transform":    (*suite).crsTransform,
		"/conf/crs/bbox-crs-parameter":         (*suite).bboxCRS,
		"/conf/crs/bbox-crs-parameter-invalid": (*suite).bboxCRSInvalid,
		"/conf/crs/bbox-crs-parameter-default": (*suite).bboxCRSDefault,

		"/conf/queryables/get-queryables-uris":         (*suite).queryablesLink,
		"/conf/queryables/get-queryables-op":           func(s *suite) { s.schemasAt("queryables", nil) },
		"/conf/queryables/get-queryables-response":     func(s *suite) { s.schemasAt("queryables", s.basicSchema) },
		"/conf/queryables-query-parameters/parameters": (*suite).queryablesAsParameters,
		"/conf/features-filter/filter-param":           func(s *suite) { s.parameter("filter", "string") },
		"/conf/features-filter/filter-lang-param":      func(s *suite) { s.parameter("filter-lang", "string") },
		"/conf/features-filter/filter-crs-param":       func(s *suite) { s.parameter("filter-crs", "string") },

		"/conf/schemas/basic-schema-inspection": func(s *suite) { s.schemasAt("schema", s.basicSchema) },
		"/conf/schemas/role":                    func(s *suite) { s.schemasAt("schema", s.schemaRoles) },
		"/conf/schemas/role-id":                 func(s *suite) { s.schemasAt("schema", s.schemaID) },
		"/conf/schemas/property-seq":            func(s *suite) { s.schemasAt("schema", s.schemaOrder) },

		"/conf/advanced-property-roles/role-primary-geometry": func(s *suite) { s.schemasAt("schema", s.schemaGeometry) },
		"/conf/advanced-property-roles/role-primary-temporal": func(s *suite) { s.schemasAt("schema", s.schemaTime) },

		"/conf/returnables-and-receivables/link":            func(s *suite) { s.schemaLinks("schema") },
		"/conf/returnables-and-receivables/op-and-response": func(s *suite) { s.schemasAt("schema", s.basicSchema) },
		"/conf/returnables-and-receivables/response-1":      (*suite).featuresFitTheirSchema,

		"/conf/sortables/link":            func(s *suite) { s.propertyLinks("sortables") },
		"/conf/sortables/op-and-response": func(s *suite) { s.schemasAt("sortables", s.sortablesSchema) },

		"/conf/sorting/sortby-param":            (*suite).sortbyParam,
		"/conf/sorting/expression-construction": (*suite).sortbyUnknown,
		"/conf/features-sorting/sortby":         func(s *suite) { s.parameter("sortby", "array") },

		"/conf/tiles-core/tc-op":                    (*suite).tilesByTemplate,
		"/conf/tiles-core/tc-success":               (*suite).tileContent,
		"/conf/tiles-core/tc-error":                 (*suite).tileErrors,
		"/conf/tiles-core/tc-tilematrix-definition": func(s *suite) { s.tileParameters("tileMatrix", "string") },
		"/conf/tiles-core/tc-tilerow-definition":    func(s *suite) { s.tileParameters("tileRow", "integer") },
		"/conf/tiles-core/tc-tilecol-definition":    func(s *suite) { s.tileParameters("tileCol", "integer") },
		"/conf/tileset/description":                 (*suite).tilesetDescription,
		"/conf/tilesets-list/tileset-links":         (*suite).tilesetsList,
		"/conf/geodata-tilesets/desc-links":         (*suite).tilesetsList,
		"/conf/geodata-tilesets/operation":          (*suite).tilesetsList,
		"/conf/mvt/content":                         (*suite).tileFilters,
		"/conf/tiles-oas30/operation-id":            (*suite).tileOperations,

		"/conf/filter/filter-param":            (*suite).filterParam,
		"/conf/filter/filter-lang-default":     (*suite).filterLangDefault,
		"/conf/filter/expression-construction": (*suite).expressionConstruction,
		"/conf/filter/filter-crs-wgs84":        (*suite).filterWGS84,
		"/conf/filter/filter-crs-param":        (*suite).filterCRS,
		"/conf/filter/mixing-expression":       (*suite).mixingExpression,

		"/conf/basic-cql2/comparison": (*suite).cqlComparison,
		"/conf/basic-cql2/is-null":    (*suite).cqlIsNull,
		"/conf/basic-cql2/boolean":    (*suite).cqlBoolean,
		"/conf/basic-cql2/logical":    (*suite).cqlLogical,

		"/conf/advanced-comparison-operators/like":    (*suite).cqlLike,
		"/conf/advanced-comparison-operators/between": (*suite).cqlBetween,
		"/conf/advanced-comparison-operators/in":      (*suite).cqlIn,

		"/conf/case-insensitive-comparison/casei":      (*suite).cqlCasei,
		"/conf/case-insensitive-comparison/casei-like": (*suite).cqlCaseiLike,

		"/conf/basic-spatial-functions/s_intersects": (*suite).cqlIntersects,
	}
}

func runAbstractTests(t *testing.T, w func(*bench) world) {
	tests := abstractTests()
	counts := map[string]int{}
	for _, id := range slices.Sorted(maps.Keys(tests)) {
		counts[strings.Split(id, "/")[2]]++
		t.Run(strings.TrimPrefix(id, "/"), func(t *testing.T) { tests[id](newSuite(t, w)) })
	}
	if want := map[string]int{"core": 29, "geojson": 2, "oas30": 6, "crs": 10,
		"queryables": 3, "queryables-query-parameters": 1, "features-filter": 3, "schemas": 4, "advanced-property-roles": 2,
		"returnables-and-receivables": 3, "sortables": 2, "sorting": 2, "features-sorting": 1, "tiles-core": 6, "tileset": 1, "tilesets-list": 1, "geodata-tilesets": 2, "mvt": 1, "tiles-oas30": 1,
		"filter": 6, "basic-cql2": 4, "advanced-comparison-operators": 3, "case-insensitive-comparison": 2, "basic-spatial-functions": 1}; !maps.Equal(counts, want) {
		t.Errorf("%v abstract tests by class, the standards have %v", counts, want)
	}
}

// world describes the data of the suite: the data sources towns and places, each with one table of the same name.
type world struct {
	sources  [2]model.DataSource
	geometry string // name of the geometry column; empty if the source has no columns
}

func geoJSONWorld(b *bench) world {
	b.write("towns.geojson", towns(100, "a"))
	b.write("places.geojson", places)
	return world{sources: [2]model.DataSource{
		{ID: "towns", Type: "GeoJSON", ConnectionString: "towns.geojson"}, {ID: "places", Type: "GeoJSON", ConnectionString: "places.geojson"},
	}}
}

// suite is the web API under test. It has three collections: points with a date, lines and areas of which some have no
// geometry or time, and one whose id must be escaped in URLs.
type suite struct {
	*testing.T
	*bench
	began time.Time
}

const places = `{"type":"FeatureCollection","features":[
 {"type":"Feature","id":1,"geometry":{"type":"Polygon","coordinates":[[[0,0],[10,0],[10,10],[0,10],[0,0]]]},"properties":{"kind":"area","seen":"2020-01-01T00:00:00Z"}},
 {"type":"Feature","id":2,"geometry":{"type":"LineString","coordinates":[[-20,-20],[-10,-10]]},"properties":{"kind":"line","seen":null}},
 {"type":"Feature","id":3,"geometry":null,"properties":{"kind":"nowhere","seen":"2022-06-01T12:00:00Z"}},
 {"type":"Feature","id":4,"geometry":{"type":"MultiPoint","coordinates":[[179.5,-17],[-179.5,-17]]},"properties":{"kind":"points","seen":"2024-01-01T00:00:00Z"}}]}`

func newSuite(t *testing.T, makeWorld func(*bench) world) *suite {
	t.Helper()
	s := &suite{T: t, began: time.Now().UTC().Truncate(time.Second)}
	s.bench = newBench(t, func(c *Config) { c.Now = time.Now })
	w := makeWorld(s.bench)
	m := townModel()
	m.DataSources = w.sources[:]
	layers := m.Services[0].Layers
	layers[2] = model.Layer{
		ID: "places", Title: "Places", DataSource: "places", Service: "gis-service", GeometryType: "Geometry", SRID: 4326,
		BBox:       []float64{-180, -90, 180, 90},
		Properties: []model.Property{{Name: "kind", Type: "string"}, {Name: "seen", Type: "datetime"}},
	}
	layers[1].GeometryType = "Point"
	layers[1].SRID = 4326
	for i := range layers {
		layers[i].Table = layers[i].DataSource
		layers[i].GeometryColumn = w.geometry
	}
	s.activate("digest-1", m)
	return s
}

// collections returns the collections of the API.
func (s *suite) collections() []collection {
	return decode[collections](s.T, s.get("/ogc/collections")).Collections
}

// path returns the path of a link, which must lead to this server.
func (s *suite) path(l link) string {
	s.Helper()
	path, ok := strings.CutPrefix(l.Href, s.server.URL)
	if !ok {
		s.Errorf("%+v leads elsewhere", l)
	}
	return path
}

// items returns the path of a collection's items.
func (s *suite) items(c collection) string {
	s.Helper()
	l, ok := find(c.Links, "items")
	if !ok {
		s.Fatalf("collection %s has no link items", c.ID)
	}
	return s.path(l)
}

// valid checks a document against one of the standards' schemas.
func (s *suite) valid(got response, schema string) {
	s.Helper()
	validateJSON(s.T, got.body, "#/$defs/"+schema)
}

func validateJSON(t testing.TB, document []byte, schema string) {
	t.Helper()
	text, err := os.ReadFile("testdata/schemas.json")
	if err != nil {
		t.Fatal(err)
	}
	source, err := jsonschema.UnmarshalJSON(bytes.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	compiler := jsonschema.NewCompiler()
	compiler.AssertFormat()
	const base = "https://honua.example/schemas.json"
	if err := compiler.AddResource(base, source); err != nil {
		t.Fatal(err)
	}
	compiled, err := compiler.Compile(base + schema)
	if err != nil {
		t.Fatal(err)
	}
	instance, err := jsonschema.UnmarshalJSON(bytes.NewReader(document))
	if err != nil {
		t.Fatalf("%v\n%s", err, document)
	}
	if err := compiled.Validate(instance); err != nil {
		t.Errorf("%v\n%.2000s", err, document)
	}
}

// refused checks that the response to a request is an exception with status 400.
func (s *suite) refused(path string) {
	s.Helper()
	got := s.get(path)
	if got.StatusCode != http.StatusBadRequest || got.Header.Get("Content-Type") != "application/problem+json" {
		s.Errorf("%s: %s %s", path, got.Status, got.Header.Get("Content-Type"))
		return
	}
	s.valid(got, "exception")
}

// definition returns the API definition as a tree of maps.
func (s *suite) definition() map[string]any { return decode[map[string]any](s.T, s.get("/ogc/api")) }

// dig returns the value that a path of keys leads to in a tree of maps.
func dig(tree any, keys ...string) any {
	for _, key := range keys {
		object, ok := tree.(map[string]any)
		if !ok {
			return nil
		}
		tree = object[key]
	}
	return tree
}

// sameJSON compares documents regardless of the order of keys.
func sameJSON(a, b any) bool {
	one, errOne := json.Marshal(a)
	other, errOther := json.Marshal(b)
	return errOne == nil && errOther == nil && bytes.Equal(one, other)
}
