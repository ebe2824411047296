package ogc

import (
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
)

// qgis is a layer opened with the requests that QGIS 3.40 and later versions send.
type qgis struct {
	*suite

	items    string // path
	limit    string // page size
	geometry string // its name in filters
	// These say which filters QGIS sends to the server: comparisons, LIKE with BETWEEN and IN, CASEI, and areas.
	mayFilter, mayLike, mayCasei, mayIntersect bool
}

// inQGIS opens a layer as QGIS does. spatial is the conformance class by which a version of QGIS finds out whether the
// server can compare areas.
func (s *suite) inQGIS(layer, spatial string) *qgis {
	s.Helper()
	q := &qgis{suite: s}
	root := decode[landing](s.T, s.get("/ogc/", "Accept", typeJSON))
	follow := func(links []link, rel, accept string) response {
		s.Helper()
		l, ok := find(links, rel)
		if !ok {
			s.Fatalf("no link %s in %+v", rel, links)
		}
		return s.get(s.path(l), "Accept", accept)
	}
	definition := decode[map[string]any](s.T, follow(root.Links, "service-desc",
		"application/vnd.oai.openapi+json;version=3.0, application/openapi+json;version=3.0, application/json"))
	schema := dig(definition, "components", "parameters", "limit", "schema")
	if dig(schema, "default") != 10.0 || dig(schema, "maximum") != 10_000.0 {
		s.Errorf("limit is %v", schema)
	}
	q.limit = "1000" // QGIS uses 1000 if these bounds allow it
	data, _ := find(root.Links, "data")
	at := s.path(data) + "/" + layer
	document := decode[collection](s.T, s.get(at, "Accept", typeJSON))
	if document.Extent == nil || document.StorageCRS != crs84 {
		s.Errorf("%+v", document)
	}
	classes := decode[conformance](s.T, follow(root.Links, "conformance", typeJSON)).ConformsTo
	conforms := func(names ...string) bool {
		return !slices.ContainsFunc(names, func(name string) bool { return !slices.Contains(classes, "http://www.opengis.net/spec/"+name) })
	}
	q.mayFilter = conforms("cql2/1.0/conf/cql2-text", "cql2/1.0/conf/basic-cql2", "ogcapi-features-3/1.0/conf/filter", "ogcapi-features-3/1.0/conf/features-filter")
	q.mayLike = conforms("cql2/1.0/conf/advanced-comparison-operators")
	q.mayCasei = conforms("cql2/1.0/conf/case-insensitive-comparison")
	q.mayIntersect = conforms("cql2/1.0/conf/" + spatial)
	queryables := decode[schemaDocumentOf](s.T, s.get(at+"/queryables", "Accept", typeSchema))
	q.geometry = strings.Join(withRole(queryables, "primary-geometry"), ",")
	q.items = at + "/items"
	if first := decode[featurePage](s.T, s.get(q.items+"?limit=10", "Accept", "application/geo+json, application/json")); first.NumberMatched == nil {
		s.Error("the number of features is not known")
	}
	// QGIS asks in this way whether the layer can be edited.
	if options := s.do(http.MethodOptions, q.items); options.StatusCode >= 300 || strings.Contains(options.Header.Get("Allow"), "POST") {
		s.Errorf("OPTIONS: %s, Allow %s", options.Status, options.Header.Get("Allow"))
	}
	if !conforms("ogcapi-features-5/1.0/conf/schemas", "ogcapi-features-2/1.0/conf/crs") {
		s.Errorf("types and reference systems are not looked for: %q", classes)
	}
	if fields := decode[schemaDocumentOf](s.T, follow(document.Links, relSchema, typeSchema)); fields.Properties["share"]["type"] != "number" {
		s.Errorf("%+v", fields)
	}
	return q
}

// read downloads the features that a filter and the extent of the map select, page by page.
func (q *qgis) read(limit, filter, box string) string {
	q.Helper()
	path := q.items + "?limit=" + limit
	if filter != "" {
		path += "&filter=" + strings.ReplaceAll(url.QueryEscape(filter), "+", "%20") + "&filter-lang=cql2-text"
	}
	if box != "" {
		path += "&bbox=" + box
	}
	var ids []string
	for path != "" {
		page := decode[featurePage](q.T, q.get(path, "Accept", "application/geo+json, application/json"))
		if len(page.Features) == 0 {
			break
		}
		ids = append(ids, page.ids())
		path = ""
		if next, more := find(page.Links, "next"); more && next.Type == typeGeoJSON {
			path = q.path(next)
		}
	}
	return strings.Join(ids, " ")
}

// Current versions of QGIS, and those until 2025, let the server filter by the expressions that users enter and by the extent
// of the map.
func TestRequestsOfQGIS(t *testing.T) {
	for name, world := range map[string]func(*bench) world{"GeoJSON": geoJSONWorld, "GeoPackage": geoPackageWorld} {
		t.Run(name, func(t *testing.T) { replayQGIS(newSuite(t, world)) })
	}
}

func replayQGIS(s *suite) {
	for _, spatial := range []string{"basic-spatial-functions", "basic-spatial-operators"} {
		q := s.inQGIS("towns", spatial)
		if !q.mayFilter || !q.mayLike || !q.mayCasei || !q.mayIntersect {
			s.Fatalf("%s: QGIS filters by itself: %+v", spatial, q)
		}
		for _, test := range []struct{ limit, filter, box, ids string }{
			{q.limit, "", "-180,-1,-177.5,1", "1 2 3"},
			{"2", "", "-180,-1,-175.5,1", "1 2 3 4 5"},
			{"10", "(name = 'town 7')", "", "8"},
			{q.limit, "((size >= 30) AND (size < 60))", "", "4 5 6"},
			{"1", "((size >= 30) AND (size < 60))", "", "4 5 6"},
			{q.limit, "((share > ( - (5))) AND (share < 2))", "", "1 2"},
			{q.limit, "((port = TRUE) AND (NOT ((size > 40))))", "", "1 3 5"},
			{q.limit, "size IN (30,40)", "", "4 5"},
			{q.limit, "size NOT BETWEEN 10 AND 960", "", "1 98 99 100"},
			{q.limit, "(founded = DATE('2000-01-05'))", "", "5"},
			{q.limit, "(name IS NULL)", "", ""},
			{q.limit, "(name LIKE 'town 9_')", "-90,-1,-88,1", "91 92 93"},
			{q.limit, "(CASEI(name) LIKE CASEI('TOWN 9_'))", "-90,-1,-88,1", "91 92 93"},
			{q.limit, "((name LIKE 'town 9_')) AND ((size > 910))", "-90,-1,-88,1", "93"},
			{q.limit, "S_INTERSECTS(" + q.geometry + ",BBOX(-180,-1,-179,1))", "", "1 2"},
			{q.limit, "S_INTERSECTS(" + q.geometry + ",POINT(-178 0))", "", "3"},
		} {
			if got := q.read(test.limit, test.filter, test.box); got != test.ids {
				s.Errorf("%s within %s: %s, not %s", test.filter, test.box, got, test.ids)
			}
		}
		// For a map in EPSG:4326, QGIS sends the latitude first.
		const system = "http://www.opengis.net/def/crs/EPSG/0/4326"
		path := q.items + "?limit=1000&filter=S_INTERSECTS(" + q.geometry + "%2CBBOX(-1,-180,1,-177))&filter-lang=cql2-text&filter-crs=" + system +
			"&bbox=-1,-179,1,-170&bbox-crs=" + system + "&crs=" + system
		if page := decode[featurePage](s.T, s.get(path)); page.ids() != "2 3 4" || positions(s.T, page.Features[0].Geometry)[0][0] != 0 {
			s.Errorf("%s: %s", path, page.ids())
		}
	}
}
