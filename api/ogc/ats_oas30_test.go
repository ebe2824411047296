package ogc

import (
	"encoding/json"
	"net/http"
	"net/url"
	"strings"

	"github.com/getkin/kin-openapi/openapi3"
)

// openAPI returns the API definition, loaded and validated by an independent library.
func (s *suite) openAPI() *openapi3.T {
	s.Helper()
	document, err := openapi3.NewLoader().LoadFromData(s.get("/ogc/api").body)
	if err != nil {
		s.Fatal(err)
	}
	if err := document.Validate(s.Context(), openapi3.EnableExamplesValidation()); err != nil {
		s.Fatal(err)
	}
	return document
}

// concrete maps the paths of the API definition to paths with real values instead of their parameters.
func concrete() map[string]string {
	return map[string]string{
		"/": "", "/conformance": "/conformance", "/api": "/api", "/collections": "/collections",
		"/collections/{collectionId}":                                                        "/collections/towns",
		"/collections/{collectionId}/queryables":                                             "/collections/towns/queryables",
		"/collections/{collectionId}/sortables":                                              "/collections/towns/sortables",
		"/collections/{collectionId}/schema":                                                 "/collections/towns/schema",
		"/collections/{collectionId}/schema/feature":                                         "/collections/towns/schema/feature",
		"/collections/{collectionId}/items":                                                  "/collections/towns/items",
		"/collections/{collectionId}/items/{featureId}":                                      "/collections/towns/items/7",
		"/tileMatrixSets":                                                                    "/tileMatrixSets",
		"/tileMatrixSets/WebMercatorQuad":                                                    "/tileMatrixSets/WebMercatorQuad",
		"/collections/{collectionId}/tiles":                                                  "/collections/towns/tiles",
		"/collections/{collectionId}/tiles/WebMercatorQuad":                                  "/collections/towns/tiles/WebMercatorQuad",
		"/collections/{collectionId}/tiles/WebMercatorQuad/{tileMatrix}/{tileRow}/{tileCol}": "/collections/towns/tiles/WebMercatorQuad/0/0/0",
		"/collections/towns/items":                                                           "/collections/towns/items",
		"/collections/places/items":                                                          "/collections/places/items",
		"/collections/odd%20id%2F%C3%A4/items":                                               "/collections/odd%20id%2F%C3%A4/items",
	}
}

// oasCompleteness checks that the definition names every path and describes every response.
func (s *suite) oasCompleteness() {
	document := s.openAPI()
	paths := concrete()
	if document.Paths.Len() != len(paths) {
		s.Errorf("%d paths, not %d", document.Paths.Len(), len(paths))
	}
	for template, path := range paths {
		item := document.Paths.Value(template)
		if item == nil || item.Get == nil {
			s.Errorf("%s is missing", template)
			continue
		}
		s.described(item.Get, "/ogc"+path)
		s.described(item.Get, "/ogc"+path+"?unknown=1")
		if strings.Contains(template, "{collectionId}") {
			s.described(item.Get, strings.Replace("/ogc"+path, "towns", "nothing", 1))
		}
	}
}

// described checks that the status, media type and body of a response agree with the definition.
func (s *suite) described(operation *openapi3.Operation, path string) {
	s.Helper()
	got := s.get(path)
	answer := operation.Responses.Status(got.StatusCode)
	if answer == nil {
		s.Errorf("%s: %s is not described", path, got.Status)
		return
	}
	content := answer.Value.Content[got.Header.Get("Content-Type")]
	if content == nil {
		s.Errorf("%s: %s is not described", path, got.Header.Get("Content-Type"))
		return
	}
	if got.Header.Get("Content-Type") == typeTile {
		return
	}
	var body any
	if err := json.Unmarshal(got.body, &body); err != nil {
		s.Errorf("%s: %v", path, err)
	} else if err := content.Schema.Value.VisitJSON(body); err != nil {
		s.Errorf("%s: %v", path, err)
	}
}

// oasExceptionCodes checks that the definition describes each kind of failure for every path.
func (s *suite) oasExceptionCodes() {
	for path, item := range s.openAPI().Paths.Map() {
		for _, status := range []int{http.StatusBadRequest, http.StatusNotFound, http.StatusNotAcceptable,
			http.StatusInternalServerError, http.StatusServiceUnavailable} {
			answer := item.Get.Responses.Status(status)
			if answer == nil || answer.Value.Content["application/problem+json"] == nil {
				s.Errorf("%s does not describe %d", path, status)
			}
		}
	}
}

// oasDefinition1 checks that the definition is available as OpenAPI 3.0.
func (s *suite) oasDefinition1() {
	got := s.get("/ogc/api", "Accept", "application/vnd.oai.openapi+json;version=3.0")
	if got.StatusCode != http.StatusOK || got.Header.Get("Content-Type") != typeOpenAPI {
		s.Errorf("%s %s", got.Status, got.Header.Get("Content-Type"))
	}
}

// oasDefinition2 checks that the definition is valid.
func (s *suite) oasDefinition2() {
	if document := s.openAPI(); document.OpenAPI != "3.0.3" {
		s.Errorf("openapi %s", document.OpenAPI)
	}
	definition := s.definition()
	checkReferences(s.T, definition, definition)
}

// oasImplementation checks that the server accepts each parameter of the definition, with its default and its bounds.
func (s *suite) oasImplementation() {
	values := map[string]string{
		"f": "json", "limit": "5", "offset": "1", "bbox": "0,0,1,1", "datetime": "2020-01-01", "crs": crs84, "bbox-crs": crs84,
		"filter": "true", "filter-lang": langText, "filter-crs": crs84, "name": "x", "mark": "a", "size": "1", "share": "1.5", "port": "true", "founded": "2000-01-01",
		"uid": "00000000-0000-0000-0000-000000000001", "kind": "x", "seen": "2020-01-01T00:00:00Z", "q": "towns", "v": "1",
		"skipGeometry": "true",
	}
	for template, path := range concrete() {
		for _, parameter := range s.openAPI().Paths.Value(template).Get.Parameters {
			p := parameter.Value
			if p.In != "query" || p.Name == "values" {
				continue
			}
			value, known := values[p.Name]
			if p.Name == cursorParameter {
				value = s.cursor("/ogc" + path)
				if value == "" {
					continue // the pages of this collection are numbered by offsets
				}
				known = true
			}
			if p.Name == pageVersionParameter {
				next, _ := find(decode[featurePage](s.T, s.get("/ogc"+path+"?limit=1")).Links, "next")
				_, value, known = strings.Cut(next.Href, pageVersionParameter+"=")
				if !known {
					continue // the pages of this collection continue from a cursor
				}
			}
			if p.Name == "f" && strings.HasSuffix(path, "/0/0/0") {
				value = "mvt"
			}
			if p.Name == shownParameter { // any property will do
				value = map[bool]string{true: "kind", false: "size"}[strings.Contains(path, "places")]
				known = true
			}
			if p.Name == sortParameter {
				value = "-" + map[bool]string{true: "kind", false: "size"}[strings.Contains(path, "places")]
				known = true
			}
			if !known {
				s.Errorf("%s: no value for %s", template, p.Name)
			}
			if got := s.get("/ogc" + path + "?" + p.Name + "=" + value); got.StatusCode != http.StatusOK && got.StatusCode != http.StatusNoContent {
				s.Errorf("%s?%s=%s: %s", template, p.Name, value, got.Status)
			}
		}
	}
}

// cursor returns the cursor in the link to the second page of a collection.
func (s *suite) cursor(items string) string {
	next, ok := find(decode[featurePage](s.T, s.get(items+"?limit=1")).Links, "next")
	at, err := url.Parse(next.Href)
	if !ok || err != nil {
		s.Errorf("%s: next = %+v", items, next)
		return ""
	}
	return at.Query().Get(cursorParameter)
}

// oasSecurity checks that the definition asks for no credentials, and that the server does not either.
func (s *suite) oasSecurity() {
	document := s.openAPI()
	if len(document.Security) != 0 || len(document.Components.SecuritySchemes) != 0 {
		s.Error("the definition asks for credentials")
	}
	for _, path := range concrete() {
		if got := s.get("/ogc" + path); got.StatusCode != http.StatusOK {
			s.Errorf("%s: %s", path, got.Status)
		}
	}
}
