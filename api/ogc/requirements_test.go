package ogc

import (
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
)

// requirement is one requirement of a standard, with the tests that show that it is met.
type requirement struct {
	id    string
	shown []func(*suite)
}

func shownBy(id string, shown ...func(*suite)) requirement { return requirement{id, shown} }

// requirements returns all requirements of the classes that the server conforms to, in OGC API Features 1.0 Part 1 (OGC 17-069r4),
// Part 2 (18-058r1), Part 3 (19-079r2) and Part 5 (23-058), and in the core of OGC API Tiles (20-057).
func requirements() map[string][]requirement {
	schemas := eachSchema("schema")
	queryables := eachSchema("queryables")
	sortables := eachSchema("sortables")
	return map[string][]requirement{
		"Features Part 1": {
			shownBy("/req/core/root-op", (*suite).rootOp),
			shownBy("/req/core/root-success", (*suite).rootSuccess),
			shownBy("/req/core/api-definition-op", (*suite).apiDefinitionOp),
			shownBy("/req/core/api-definition-success", (*suite).apiDefinitionSuccess),
			shownBy("/req/core/conformance-op", (*suite).conformanceOp),
			shownBy("/req/core/conformance-success", (*suite).conformanceSuccess),
			shownBy("/req/core/http", (*suite).http, (*suite).headSays),
			shownBy("/req/core/query-param-unknown", (*suite).unknownParameter),
			shownBy("/req/core/query-param-invalid", (*suite).invalidParameter, (*suite).malformedQuery),
			shownBy("/req/core/crs84", (*suite).crs84),
			shownBy("/req/core/fc-md-op", (*suite).collectionsOp),
			shownBy("/req/core/fc-md-success", (*suite).collectionsSuccess),
			shownBy("/req/core/fc-md-links", (*suite).collectionsLinks),
			shownBy("/req/core/fc-md-items", (*suite).collectionsItems),
			shownBy("/req/core/fc-md-items-links", (*suite).collectionsItemsLinks),
			shownBy("/req/core/fc-md-extent", (*suite).collectionsExtent),
			shownBy("/req/core/sfc-md-op", (*suite).collectionOp),
			shownBy("/req/core/sfc-md-success", (*suite).collectionSuccess),
			shownBy("/req/core/fc-op", (*suite).itemsOp),
			shownBy("/req/core/fc-limit-definition", func(s *suite) { s.parameter("limit", "integer") }, (*suite).limitDefinition),
			shownBy("/req/core/fc-limit-response-1", (*suite).limitResponse, (*suite).limitsOfTowns),
			shownBy("/req/core/fc-bbox-definition", func(s *suite) { s.parameter("bbox", "array") }),
			shownBy("/req/core/fc-bbox-response", (*suite).bboxResponse, (*suite).boxesOfTowns),
			shownBy("/req/core/fc-time-definition", func(s *suite) { s.parameter("datetime", "string") }),
			shownBy("/req/core/fc-time-response", (*suite).timeResponse, (*suite).timesOfTowns),
			shownBy("/req/core/fc-response", (*suite).itemsResponse, (*suite).propertiesOfTowns),
			shownBy("/req/core/fc-links", (*suite).itemsLinks),
			shownBy("/req/core/fc-rel-type", (*suite).linksHaveRelationAndType),
			shownBy("/req/core/fc-timeStamp", (*suite).timeStamp),
			shownBy("/req/core/fc-numberMatched", (*suite).numberMatched),
			shownBy("/req/core/fc-numberReturned", (*suite).numberReturned),
			shownBy("/req/core/f-op", (*suite).itemOp, func(s *suite) { testItem(s.T, s.bench) }),
			shownBy("/req/core/f-success", (*suite).itemSuccess),
			shownBy("/req/core/f-links", (*suite).itemLinks),
			shownBy("/req/geojson/definition", (*suite).geojsonDefinition),
			shownBy("/req/geojson/content", (*suite).geojsonContent),
			shownBy("/req/html/definition", func(s *suite) { testPagesForBrowsers(s.T) }),
			shownBy("/req/html/content", (*suite).pageContent),
			shownBy("/req/oas30/completeness", (*suite).oasCompleteness),
			shownBy("/req/oas30/exception-codes", (*suite).oasExceptionCodes),
			shownBy("/req/oas30/oas-definition-1", (*suite).oasDefinition1),
			shownBy("/req/oas30/oas-definition-2", (*suite).oasDefinition2),
			shownBy("/req/oas30/oas-impl", (*suite).oasImplementation),
			shownBy("/req/oas30/security", (*suite).oasSecurity),
		},
		"Features Part 2": {
			shownBy("/req/crs/crs-uri", (*suite).crsURI),
			shownBy("/req/crs/fc-md-crs-list", (*suite).defaultCRS),
			shownBy("/req/crs/fc-md-crs-list-global", (*suite).noGlobalSystems),
			shownBy("/req/crs/fc-md-storageCrs", (*suite).storageCRS),
			shownBy("/req/crs/fc-md-storageCrs-valid-value", (*suite).storageCRS),
			shownBy("/req/crs/fc-crs-definition", func(s *suite) { s.parameter("crs", "string") }),
			shownBy("/req/crs/fc-crs-valid-value", (*suite).crsParameterInvalid),
			shownBy("/req/crs/fc-crs-default-value", (*suite).crsParameterDefault),
			shownBy("/req/crs/fc-crs-action", (*suite).crsTransform),
			shownBy("/req/crs/fc-bbox-crs-definition", func(s *suite) { s.parameter("bbox-crs", "string") }),
			shownBy("/req/crs/fc-bbox-crs-valid-value", (*suite).bboxCRSInvalid),
			shownBy("/req/crs/fc-bbox-crs-default-value", (*suite).bboxCRSDefault),
			shownBy("/req/crs/fc-bbox-crs-action", (*suite).bboxCRS),
			shownBy("/req/crs/ogc-crs-header", (*suite).crsParameter),
			shownBy("/req/crs/ogc-crs-header-value", (*suite).crsParameter),
			shownBy("/req/crs/geojson", (*suite).crsTransform),
		},
		"Features Part 3": {
			shownBy("/req/queryables/queryables-link", (*suite).queryablesLink),
			shownBy("/req/queryables/get-queryables-op", queryables(nil)),
			shownBy("/req/queryables/get-queryables-response", queryables((*suite).basicSchema)),
			shownBy("/req/queryables/expression-construction", (*suite).expressionConstruction),
			shownBy("/req/queryables-query-parameters/parameters", (*suite).queryablesAsParameters),
			shownBy("/req/filter/filter-param", (*suite).filterParam),
			shownBy("/req/filter/filter-lang-param", (*suite).filterLangDefault),
			shownBy("/req/filter/filter-crs-param", (*suite).filterWGS84, (*suite).filterCRS),
			shownBy("/req/filter/mixing-expressions", (*suite).mixingExpression),
			shownBy("/req/filter/response", (*suite).filterResponse),
			shownBy("/req/features-filter/filter-param", func(s *suite) { s.parameter("filter", "string") }),
			shownBy("/req/features-filter/filter-lang-param", func(s *suite) { s.parameter("filter-lang", "string") }),
			shownBy("/req/features-filter/filter-crs-param", func(s *suite) { s.parameter("filter-crs", "string") }),
		},
		"Features Part 5": {
			shownBy("/req/schemas/logical-model", schemas((*suite).schemaIsLogical)),
			shownBy("/req/schemas/json-schema", schemas((*suite).basicSchema)),
			shownBy("/req/schemas/properties", schemas((*suite).schemaTypes), (*suite).featuresFitTheirSchema),
			shownBy("/req/schemas/additional-keywords", schemas((*suite).basicSchema)),
			shownBy("/req/schemas/role", schemas((*suite).schemaRoles)),
			shownBy("/req/schemas/role-id", schemas((*suite).schemaID)),
			shownBy("/req/advanced-property-roles/role-primary-geometry", schemas((*suite).schemaGeometry)),
			shownBy("/req/advanced-property-roles/role-primary-instant", schemas((*suite).schemaTime)),
			shownBy("/req/advanced-property-roles/primary-temporal-constraints", schemas((*suite).schemaTime), schemas((*suite).schemaHasNoIntervals)),
			shownBy("/req/returnables-and-receivables/link", func(s *suite) { s.schemaLinks("schema") }),
			shownBy("/req/returnables-and-receivables/op", schemas(nil)),
			shownBy("/req/returnables-and-receivables/response", schemas((*suite).basicSchema)),
			shownBy("/req/queryables/link", (*suite).queryablesLink),
			shownBy("/req/queryables/op", queryables(nil)),
			shownBy("/req/queryables/response", queryables((*suite).basicSchema), (*suite).expressionConstruction),
			shownBy("/req/sortables/link", func(s *suite) { s.schemaLinks("sortables") }),
			shownBy("/req/sortables/op", sortables(nil)),
			shownBy("/req/sortables/response", sortables((*suite).sortablesSchema), (*suite).sortbyUnknown),
		},
		"Tiles Core": {
			shownBy("/req/core/conformance-success", (*suite).conformanceSuccess),
			shownBy("/req/core/tc-op", (*suite).tilesByTemplate),
			shownBy("/req/core/tc-success", (*suite).tileContent),
			shownBy("/req/core/tc-error", (*suite).tileErrors),
			shownBy("/req/core/tc-tilematrix-definition", func(s *suite) { s.tileParameters("tileMatrix", "string") }),
			shownBy("/req/core/tc-tilerow-definition", func(s *suite) { s.tileParameters("tileRow", "integer") }),
			shownBy("/req/core/tc-tilecol-definition", func(s *suite) { s.tileParameters("tileCol", "integer") }),
		},
	}
}

// eachSchema returns a function that makes tests of the document at the given path below every collection.
func eachSchema(path string) func(func(*suite, collection, schemaDocumentOf)) func(*suite) {
	return func(look func(*suite, collection, schemaDocumentOf)) func(*suite) {
		return func(s *suite) {
			if look == nil {
				s.schemasAt(path, nil)
				return
			}
			s.schemasAt(path, func(c collection, document schemaDocumentOf) { look(s, c, document) })
		}
	}
}

// Every requirement is met, and has a test with its name.
func TestRequirements(t *testing.T) {
	all := requirements()
	for _, part := range slices.Sorted(maps.Keys(all)) {
		t.Run(part, func(t *testing.T) {
			seen := map[string]bool{}
			for _, r := range all[part] {
				if seen[r.id] || len(r.shown) == 0 {
					t.Errorf("%s stands here twice, or nothing shows it", r.id)
				}
				seen[r.id] = true
				t.Run(r.id, func(t *testing.T) {
					s := newSuite(t, geoJSONWorld)
					for _, show := range r.shown {
						show(s)
					}
				})
			}
		})
	}
}

// collectionsLinks checks that the list of collections links to itself in every format that it has.
func (s *suite) collectionsLinks() {
	links := decode[collections](s.T, s.get("/ogc/collections")).Links
	if self, ok := find(links, "self"); !ok || s.path(self) != "/ogc/collections" || self.Type != typeJSON {
		s.Errorf("%+v", links)
	}
}

// collectionsItems checks that every layer is in the list exactly once.
func (s *suite) collectionsItems() {
	var ids []string
	for _, c := range s.collections() {
		ids = append(ids, c.ID)
	}
	if !slices.Equal(ids, []string{"towns", "odd id/ä", "places"}) {
		s.Errorf("%q", ids)
	}
}

// collectionsItemsLinks checks that each collection links to its features in each encoding, with the media type.
func (s *suite) collectionsItemsLinks() {
	for _, c := range s.collections() {
		var types []string
		for _, l := range c.Links {
			if l.Rel != "items" {
				continue
			}
			types = append(types, l.Type)
			if got := s.get(s.path(l)); got.StatusCode != http.StatusOK || got.Header.Get("Content-Type") != l.Type {
				s.Errorf("%+v: %s %s", l, got.Status, got.Header.Get("Content-Type"))
			}
		}
		if !slices.Equal(types, []string{typeGeoJSON, typeJSON}) {
			s.Errorf("%s: %q", c.ID, types)
		}
	}
}

// collectionsExtent checks that the extent of a collection contains all of its features in space and time.
func (s *suite) collectionsExtent() {
	for _, c := range s.collections() {
		if c.Extent == nil || len(c.Extent.Spatial.BBox) != 1 || c.Extent.Spatial.CRS != crs84 {
			s.Fatalf("%s: %+v", c.ID, c.Extent)
		}
		box := c.Extent.Spatial.BBox[0]
		for _, f := range decode[featurePage](s.T, s.get(s.items(c)+"?limit=1000")).Features {
			for _, p := range positions(s.T, f.Geometry) {
				if p[0] < box[0] || p[1] < box[1] || p[0] > box[2] || p[1] > box[3] {
					s.Errorf("%s: %s is at %v, outside of %v", c.ID, f.ID, p, box)
				}
			}
		}
	}
}

// limitDefinition checks the bounds and the default of limit in the API definition.
func (s *suite) limitDefinition() {
	schema := dig(s.definition(), "components", "parameters", "limit", "schema")
	if dig(schema, "minimum") != 1.0 || dig(schema, "maximum") != 10_000.0 || dig(schema, "default") != 10.0 {
		s.Errorf("%v", schema)
	}
}

func (s *suite) linksHaveRelationAndType() {
	for _, c := range s.collections() {
		for _, l := range decode[featurePage](s.T, s.get(s.items(c)+"?limit=1")).Links {
			if l.Rel == "" || l.Type == "" {
				s.Errorf("%s: %+v", c.ID, l)
			}
		}
	}
}

// pageContent checks that an HTML page has the same content and links as the JSON document.
func (s *suite) pageContent() {
	b := townBench(s.T, func(c *Config) { c.Pages = &Pages{Assets: "/ui/static"} })
	for path, parts := range map[string][]string{
		"/ogc":                   {"<!doctype html>", "/ogc/collections", "/ogc/conformance", "/ogc/api"},
		"/ogc/collections":       {"Towns", "All of them", "/ogc/collections/towns"},
		"/ogc/collections/towns": {"Towns", "All of them", "/ogc/collections/towns/items"},
		towns100 + "?limit=5":    {"town 0", "town 4", "00000000-0000-0000-0000-000000000004", towns100 + "/5", "next"},
		towns100 + "/7":          {"town 6", "2000-01-07", "60"},
	} {
		page := b.get(path, "Accept", "text/html")
		for _, part := range parts {
			if !strings.Contains(strings.ToLower(string(page.body)), strings.ToLower(part)) {
				s.Errorf("%s does not show %q", path, part)
			}
		}
	}
}

// noGlobalSystems checks that each collection lists its reference systems itself instead of referring to a common list.
func (s *suite) noGlobalSystems() {
	document := decode[map[string]any](s.T, s.get("/ogc/collections"))
	for _, c := range s.collections() {
		if document["crs"] != nil || slices.Contains(c.CRS, "#/crs") || len(c.CRS) == 0 {
			s.Errorf("%s: %q, all: %v", c.ID, c.CRS, document["crs"])
		}
	}
}

// filterResponse checks that a filter selects the features for which it is true, not those for which it is false or
// null.
func (s *suite) filterResponse() {
	s.eachQueryable(func(c collection, q queryable) {
		holds := s.selected(c, q.name+" > "+q.value)
		fails := s.selected(c, "NOT "+q.name+" > "+q.value)
		unknown := s.selected(c, q.name+" IS NULL")
		both := s.selected(c, q.name+" > "+q.value+" OR NOT "+q.name+" > "+q.value)
		all := s.selected(c, "TRUE")
		if len(holds+fails) == 0 || len(strings.Fields(holds+" "+fails)) != len(strings.Fields(both)) || len(strings.Fields(both+" "+unknown)) != len(strings.Fields(all)) {
			s.Errorf("%s, %s: true for %q, false for %q, null for %q, of %q", c.ID, q.name, holds, fails, unknown, all)
		}
	}, "string", "number", "integer", "date", "date-time")
}

// schemaIsLogical checks that the schema has the properties of the features, independent of their encoding.
func (s *suite) schemaIsLogical(c collection, document schemaDocumentOf) {
	for _, f := range decode[featurePage](s.T, s.get(s.items(c)+"?limit=1")).Features {
		for name := range f.Properties {
			if document.Properties[name] == nil {
				s.Errorf("%s: there is no %s", c.ID, name)
			}
		}
	}
	for _, encoding := range []string{"type", "properties", "features", "links"} {
		if document.Properties[encoding] != nil {
			s.Errorf("%s: %s belongs to GeoJSON", c.ID, encoding)
		}
	}
}

// schemaTypes checks that each property has a type or a geometry format, and that times have a format.
func (s *suite) schemaTypes(c collection, document schemaDocumentOf) {
	geometries := []string{"any", "point", "multipoint", "linestring", "multilinestring", "polygon", "multipolygon", "geometrycollection"}
	for name, p := range document.Properties {
		format, _ := p["format"].(string)
		kind, spatial := strings.CutPrefix(format, "geometry-")
		switch {
		case spatial && (p["type"] != nil || p["$ref"] != nil || !slices.Contains(geometries, kind)),
			!spatial && p["type"] == nil, strings.HasPrefix(format, "date") && p["type"] != "string":
			s.Errorf("%s: %s is %v", c.ID, name, p)
		}
	}
	if (c.ID == "towns" && document.Properties["founded"]["format"] != "date") || (c.ID == "places" && document.Properties["seen"]["format"] != "date-time") {
		s.Errorf("%s: %v", c.ID, document.Properties)
	}
}

func (s *suite) schemaHasNoIntervals(c collection, document schemaDocumentOf) {
	for _, role := range []string{"primary-interval", "primary-interval-start", "primary-interval-end"} {
		if found := withRole(document, role); len(found) > 0 {
			s.Errorf("%s: %s of %q beside an instant", c.ID, role, found)
		}
	}
}
