package ogc

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/santhosh-tekuri/jsonschema/v6"
)

// schemaDocumentOf is a schema as the tests read it.
type schemaDocumentOf struct {
	Schema     string                    `json:"$schema"`
	ID         string                    `json:"$id"`
	Type       string                    `json:"type"`
	Properties map[string]map[string]any `json:"properties"`
	Additional *bool                     `json:"additionalProperties"`
}

// schemaLinks checks that every collection links to the document at the given path below it.
func (s *suite) schemaLinks(path string) {
	s.Helper()
	for _, c := range s.collections() {
		self, _ := find(c.Links, "self")
		if l, ok := find(c.Links, "http://www.opengis.net/def/rel/ogc/1.0/"+path); !ok || l.Href != self.Href+"/"+path || l.Type != typeSchema {
			s.Errorf("%s: %+v", c.ID, l)
		}
	}
}

// propertyLinks checks that every collection, and HEAD on its items, link to the document at the given path.
func (s *suite) propertyLinks(path string) {
	s.Helper()
	s.schemaLinks(path)
	for _, c := range s.collections() {
		at := "/ogc/collections/" + url.PathEscape(c.ID)
		want := "<" + s.server.URL + at + "/" + path + `>; rel="http://www.opengis.net/def/rel/ogc/1.0/` + path + `"`
		if got := s.do(http.MethodHead, at+"/items").Header.Values("Link"); !strings.Contains(strings.Join(got, ","), want) {
			s.Errorf("%s: Link is %q, want %s", c.ID, got, want)
		}
	}
}

func (s *suite) queryablesLink() { s.propertyLinks("queryables") }

// schemasAt calls look with the document at the given path below every collection.
func (s *suite) schemasAt(path string, look func(c collection, document schemaDocumentOf)) {
	s.Helper()
	for _, c := range s.collections() {
		got := s.get("/ogc/collections/"+url.PathEscape(c.ID)+"/"+path, "Accept", typeSchema)
		if got.Header.Get("Content-Type") != typeSchema {
			s.Errorf("%s: %s as %s", c.ID, path, got.Header.Get("Content-Type"))
		}
		if document := decode[schemaDocumentOf](s.T, got); look != nil {
			look(c, document)
		}
	}
}

// basicSchema checks that a document is a valid JSON Schema at the address that its $id names, that each property has a
// type or a geometry format, and that there are no other keywords than those of the standards.
func (s *suite) basicSchema(c collection, document schemaDocumentOf) {
	s.Helper()
	path, here := strings.CutPrefix(document.ID, s.server.URL)
	if document.Schema != draft || document.Type != "object" || !here || strings.Contains(path, "?") || s.get(path, "Accept", typeSchema).StatusCode != http.StatusOK {
		s.Errorf("%s: %+v", c.ID, document)
	}
	if len(document.Properties) == 0 {
		s.Errorf("%s: no properties", c.ID)
	}
	keywords := []string{"type", "title", "description", "format", "readOnly", "x-ogc-role", "x-ogc-propertySeq"}
	for name, p := range document.Properties {
		format, _ := p["format"].(string)
		if spatial := strings.HasPrefix(format, "geometry-"); spatial == (p["type"] != nil) {
			s.Errorf("%s: %s: %v", c.ID, name, p)
		}
		for keyword := range p {
			if !slices.Contains(keywords, keyword) {
				s.Errorf("%s: %s has %s", c.ID, name, keyword)
			}
		}
	}
	compile(s, s.get(path).body)
}

func compile(s *suite, text []byte) *jsonschema.Schema {
	s.Helper()
	source, err := jsonschema.UnmarshalJSON(bytes.NewReader(text))
	if err != nil {
		s.Fatal(err)
	}
	compiler := jsonschema.NewCompiler()
	const at = "https://honua.example/schema"
	source.(map[string]any)["$id"] = at
	if err := compiler.AddResource(at, source); err != nil {
		s.Fatal(err)
	}
	compiled, err := compiler.Compile(at)
	if err != nil {
		s.Fatal(err)
	}
	return compiled
}

// withRole returns the names of the properties with the given role.
func withRole(document schemaDocumentOf, role string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(document.Properties)), func(name string) bool { return document.Properties[name]["x-ogc-role"] != role })
}

func (s *suite) schemaRoles(c collection, document schemaDocumentOf) {
	for name, p := range document.Properties {
		if role := p["x-ogc-role"]; role != nil && !slices.Contains([]any{"id", "primary-geometry", "primary-instant"}, role) {
			s.Errorf("%s: %s is %v", c.ID, name, role)
		}
	}
}

// schemaID checks that at most one property has the role id. Ids that are integers and not among the properties are left
// out, because QGIS would show an empty column for them.
func (s *suite) schemaID(c collection, document schemaDocumentOf) {
	ids := withRole(document, "id")
	if len(ids) > 1 || (c.ID == "odd id/ä" && !slices.Equal(ids, []string{"name"})) {
		s.Errorf("%s: %v", c.ID, ids)
	}
	for _, name := range ids {
		if kind := document.Properties[name]["type"]; kind != "string" && kind != "integer" {
			s.Errorf("%s: %s is of type %v", c.ID, name, kind)
		}
	}
}

// schemaOrder checks that the properties are numbered.
func (s *suite) schemaOrder(c collection, document schemaDocumentOf) {
	seen := map[float64]bool{}
	for name, p := range document.Properties {
		if p["x-ogc-role"] == "primary-geometry" {
			continue
		}
		number, _ := p["x-ogc-propertySeq"].(float64)
		if number < 1 || number > float64(len(document.Properties)) || number != float64(int(number)) || seen[number] {
			s.Errorf("%s: %s has the number %v", c.ID, name, p["x-ogc-propertySeq"])
		}
		seen[number] = true
	}
}

func (s *suite) schemaGeometry(c collection, document schemaDocumentOf) {
	if found := withRole(document, "primary-geometry"); len(found) != 1 {
		s.Errorf("%s: %v", c.ID, found)
	}
}

func (s *suite) schemaTime(c collection, document schemaDocumentOf) {
	found := withRole(document, "primary-instant")
	if len(found) != 1 {
		s.Fatalf("%s: %v", c.ID, found)
	}
	if format := document.Properties[found[0]]["format"]; format != "date" && format != "date-time" {
		s.Errorf("%s: %s has the format %v", c.ID, found[0], format)
	}
}

// featuresFitTheirSchema checks that every feature is valid by the schema, and that the schema has all of its
// properties.
func (s *suite) featuresFitTheirSchema() {
	s.schemasAt("schema", func(c collection, _ schemaDocumentOf) {
		compiled := compile(s, s.get("/ogc/collections/"+url.PathEscape(c.ID)+"/schema").body)
		for _, f := range decode[featurePage](s.T, s.get(s.items(c)+"?limit=1000")).Features {
			maps.DeleteFunc(f.Properties, func(_ string, value any) bool { return value == nil })
			if err := compiled.Validate(f.Properties); err != nil {
				s.Errorf("%s/%s: %v", c.ID, f.ID, err)
			}
		}
	})
}

// queryablesAsParameters checks that each queryable is a parameter of the collection's items and selects features.
func (s *suite) queryablesAsParameters() {
	s.schemasAt("queryables", func(c collection, document schemaDocumentOf) {
		feature := decode[featurePage](s.T, s.get(s.items(c)+"?limit=1")).Features[0]
		for name, p := range document.Properties {
			value := feature.Properties[name]
			if p["type"] == nil || value == nil {
				continue
			}
			page := decode[featurePage](s.T, s.get(s.items(c)+"?limit=1000&"+url.QueryEscape(name)+"="+url.QueryEscape(fmt.Sprint(value))))
			if len(page.Features) == 0 {
				s.Errorf("%s: %s=%v selects nothing", c.ID, name, value)
			}
			for _, f := range page.Features {
				if f.Properties[name] != value {
					s.Errorf("%s: %s=%v selects %v", c.ID, name, value, f.Properties[name])
				}
			}
		}
	})
}

// sortablesSchema checks that the sortables contain no property whose values have no order.
func (s *suite) sortablesSchema(c collection, document schemaDocumentOf) {
	s.basicSchema(c, document)
	if document.Additional == nil || *document.Additional {
		s.Errorf("%s: other properties are said to be sortables", c.ID)
	}
	for name, p := range document.Properties {
		if kind := p["type"]; kind == nil || kind == "object" || kind == "array" {
			s.Errorf("%s: %s is of type %v", c.ID, name, kind)
		}
	}
}

// sortbyParam checks that features can be sorted by each sortable in both directions, also across pages.
func (s *suite) sortbyParam() {
	s.schemasAt("sortables", func(c collection, document schemaDocumentOf) {
		for name := range document.Properties {
			for _, sign := range []string{"", "%2B", "-"} {
				var values []any
				for path := s.items(c) + "?limit=7&sortby=" + sign + url.QueryEscape(name); path != ""; {
					page := decode[featurePage](s.T, s.get(path))
					for _, f := range page.Features {
						values = append(values, f.Properties[name])
					}
					path = ""
					if next, more := find(page.Links, "next"); more {
						path = s.path(next)
					}
				}
				if want := *decode[featurePage](s.T, s.get(s.items(c))).NumberMatched; len(values) != want {
					s.Errorf("%s by %s%s: %d features, not %d", c.ID, sign, name, len(values), want)
				}
				if !slices.IsSortedFunc(values, func(a, b any) int { return compareJSON(a, b, sign == "-") }) {
					s.Errorf("%s by %s%s: %v", c.ID, sign, name, values)
				}
			}
		}
		s.refused(s.items(c) + "?sortby=THIS%20IS%20NOT%20A%20SORTBY%20EXPRESSION")
	})
}

// compareJSON compares two values of one type; null comes last.
func compareJSON(a, b any, descending bool) int {
	if a == nil || b == nil {
		return btoi(a == nil) - btoi(b == nil)
	}
	order := 0
	switch a := a.(type) {
	case string:
		order = strings.Compare(a, b.(string))
	case float64:
		order = cmp.Compare(a, b.(float64))
	case bool:
		order = btoi(a) - btoi(b.(bool))
	}
	if descending {
		return -order
	}
	return order
}

func btoi(b bool) int {
	if b {
		return 1
	}
	return 0
}

func (s *suite) sortbyUnknown() {
	for _, c := range s.collections() {
		s.refused(s.items(c) + "?sortby=this_is_not_a_sortable")
	}
	var problem problemDocument
	if err := json.Unmarshal(s.get("/ogc/collections/towns/items?sortby=-nane").body, &problem); err != nil || !strings.Contains(problem.Detail, `"name"`) {
		s.Errorf("%v: %s", err, problem.Detail)
	}
}
