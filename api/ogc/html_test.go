package ogc

import (
	"encoding/json"
	"html"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

// testPagesForBrowsers checks which requests get an HTML page and which a JSON document, and that each links to the
// other (OGC 17-069r4, conformance class html).
func testPagesForBrowsers(t *testing.T) {
	t.Helper()
	b := townBench(t, func(c *Config) { c.Pages = &Pages{Assets: "/ui/static"} })
	const browser = "text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8"
	for _, path := range []string{"/ogc", "/ogc/conformance", "/ogc/api", "/ogc/collections", "/ogc/collections/towns", "/ogc/collections/towns/queryables", "/ogc/collections/towns/items", "/ogc/collections/towns/items/1"} {
		for accept, page := range map[string]bool{
			browser: true, "text/html": true, "text/*": true, "": false, "*/*": false, "application/json": false,
			"application/geo+json, application/json;q=0.9, text/html;q=0.1": false,
		} {
			if accept == "application/json" && strings.HasSuffix(path, "queryables") {
				continue // this resource is application/schema+json
			}
			response := b.get(path, "Accept", accept)
			if got := strings.HasPrefix(response.Header.Get("Content-Type"), "text/html"); got != page || response.StatusCode != http.StatusOK {
				t.Errorf("%s, Accept %q: %d %s", path, accept, response.StatusCode, response.Header.Get("Content-Type"))
			}
		}
		page := b.get(path + "?f=html")
		if page.StatusCode != http.StatusOK || !strings.Contains(string(page.body), "</html>") || !strings.Contains(string(page.body), "f=json") {
			t.Errorf("%s?f=html: %d", path, page.StatusCode)
		}
	}
	for _, path := range []string{"/ogc", "/ogc/collections", "/ogc/collections/towns", "/ogc/collections/towns/items", "/ogc/collections/towns/items/1"} {
		if document := b.get(path); !strings.Contains(string(document.body), `f=html","rel":"alternate","type":"text/html"`) {
			t.Errorf("%s does not name its page: %s", path, document.body)
		}
	}
	if missing := b.get("/ogc/collections/none?f=html"); missing.StatusCode != http.StatusNotFound || !strings.Contains(string(missing.body), "There is no such collection.") {
		t.Errorf("a missing layer: %d %s", missing.StatusCode, missing.body)
	}
	b.handler.pageBytes = 1000
	if large := b.get("/ogc/collections/towns/items?f=html"); large.StatusCode != http.StatusNotAcceptable || !strings.Contains(string(large.body), "Show fewer of them") {
		t.Errorf("features that are too large for a page: %d %s", large.StatusCode, large.body)
	}
	b.handler.pageBytes = maxDocumentBytes
	if document := b.get("/ogc/conformance"); !strings.Contains(string(document.body), "conf/html") {
		t.Errorf("conformance: %s", document.body)
	}
}

// pageBench serves towns with pages.
func pageBench(t *testing.T) *bench {
	t.Helper()
	return townBench(t, func(c *Config) { c.Pages = &Pages{Assets: "/ui/static"} })
}

// shows reports the texts that a page lacks.
func (r response) shows(t *testing.T, texts ...string) {
	t.Helper()
	page := html.UnescapeString(string(r.body))
	for _, text := range texts {
		if !strings.Contains(page, text) {
			t.Errorf("%s: %s lacks %q\n%s", r.Request.URL, r.Status, text, page)
		}
	}
}

// The map of the second page shows all features that are selected, not only those after the first page.
func TestMapOfLaterPages(t *testing.T) {
	b := pageBench(t)
	for _, path := range []string{"/ogc/collections/towns/items?port=true&limit=10", "/ogc/collections/towns/items?port=true&limit=10&sortby=-size"} {
		next, found := find(decode[featurePage](t, b.get(path)).Links, "next")
		if !found || !strings.Contains(next.Href, cursorParameter) {
			t.Fatalf("the next page is %+v", next)
		}
		address, err := url.Parse(next.Href)
		if err != nil {
			t.Fatal(err)
		}
		b.get(address.RequestURI()+"&f=html").shows(t, `data-filter="port=true"`)
	}
}

func TestPageOfFeatures(t *testing.T) {
	b := pageBench(t)
	b.get("/ogc/collections/towns/items?f=html&port=true").shows(t, "<title>Towns · Honua</title>", "50 of 100 features", "port = true", "items?f=csv&port=true", "items?f=gpkg&port=true")
	page := string(b.get("/ogc/collections/towns/items?f=html").body)
	at := -1
	for _, p := range townModel().Services[0].Layers[0].Properties { // in the order of the layer
		next := strings.Index(page, ">"+p.Name+"</")
		if next < at {
			t.Errorf("%s is too early", p.Name)
		}
		at = next
	}
	b.get("/ogc/collections/towns/items/1?f=html").shows(t, "<title>town 0 · Honua</title>")
	b.get("/ogc/collections/towns/items?f=html&size=many").shows(t, `value="many"`, `aria-invalid="true"`, "All features")
}

// People see the aliases of properties, and the name for filters as a hint.
func TestPagesShowAliases(t *testing.T) {
	b := pageBench(t)
	model := townModel()
	model.Services[0].Layers[0].Properties[0].Extra = map[string]json.RawMessage{"alias": json.RawMessage(`"Official <name>"`)}
	b.activate("d2", model)
	name := model.Services[0].Layers[0].Properties[0].Name
	for _, path := range []string{"/ogc/collections/towns/items?f=html", "/ogc/collections/towns/items/1?f=html"} {
		b.get(path).shows(t, ">Official <name></", `title="`+name+`"`)
	}
	b.get("/ogc/collections/towns/items?f=html").shows(t, `<option value="`+name+`">Official <name></option>`)
}

// The form leads to an address with a condition that programs can use, too.
func TestConditionsOfThePage(t *testing.T) {
	b := pageBench(t)
	client := &http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	for _, test := range []struct {
		property, comparison, value string
		want                        int // the number of features, or -1 if the value does not fit
	}{
		{"name", "=", "town 7", 1}, {"name", "contains", "N 7", 11}, {"name", "begins", "own", 0}, {"name", "contains", `%_\'`, 0}, {"name", "<>", `it's \`, 100},
		{"size", ">=", "980", 2}, {"size", "<", "many", -1}, {"size", "=", "1 OR 1", -1}, {"port", "=", "true", 50}, {"port", "=", "yes", -1},
		{"founded", "<", "2000-01-11", 10}, {"founded", "<", "soon", -1}, {"name", "empty", "", 0}, {"name", "given", "", 100},
		{"none", "=", "1", -1}, {"name", "OR", "1", -1}, {"size", "contains", "1", -1}, {"uid", "=", "00000000-0000-0000-0000-000000000003", 1},
	} {
		form := url.Values{fieldProperty: {test.property}, fieldComparison: {test.comparison}, fieldValue: {test.value}, "f": {"html"}}
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, b.server.URL+"/ogc/collections/towns/items?"+form.Encode(), nil)
		if err != nil {
			t.Fatal(err)
		}
		answer, err := client.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		_ = answer.Body.Close()
		if test.want < 0 {
			if answer.StatusCode != http.StatusOK {
				t.Errorf("%+v: %s", test, answer.Status)
			}
			b.get("/ogc/collections/towns/items?"+form.Encode()).shows(t, `aria-invalid="true"`)
			continue
		}
		if answer.StatusCode != http.StatusSeeOther {
			t.Errorf("%+v: %s", test, answer.Status)
			continue
		}
		selected := decode[featurePage](t, b.get(strings.Replace(answer.Header.Get("Location"), "f=html", "f=json", 1)))
		if *selected.NumberMatched != test.want {
			t.Errorf("%+v selects %d features", test, *selected.NumberMatched)
		}
	}
}

func TestUseThisLayer(t *testing.T) {
	b := pageBench(t)
	base := b.server.URL + "/ogc"
	b.get("/ogc/collections/towns?f=html").shows(t, "Use this layer", `"Cors": { "Enabled": true, "AllowedOrigins": ["*"] }`,
		"curl '"+base+"/collections/towns/items?f=json&limit=100'", "ogr2ogr 'towns.gpkg' 'OAPIF:"+base+"' 'towns'", base+"/collections/towns/tiles/WebMercatorQuad?f=tilejson")
	if got := Usages("http://h/ogc", `a'b"</script>`)[2].Text; got != `ogr2ogr 'a'\''b---script-.gpkg' 'OAPIF:http://h/ogc' 'a'\''b"</script>'` {
		t.Error(got)
	}
}

// Only requests that read something get a page. Tiles have none.
func TestRequestsThatGetNoPage(t *testing.T) {
	b := townBench(t, func(c *Config) { c.Pages = &Pages{Assets: "/ui/static"} })
	for _, test := range []struct {
		method, path string
		want         bool
	}{
		{http.MethodGet, "/ogc/collections/towns", true}, {http.MethodHead, "/ogc/collections/towns", true}, {http.MethodOptions, "/ogc/collections/towns", false},
		{http.MethodGet, "/ogc/collections/towns/tiles/WebMercatorQuad/0/0/0", false},
	} {
		r := httptest.NewRequest(test.method, test.path, nil)
		r.Header.Set("Accept", "text/html")
		if b.handler.wantsPage(r) != test.want {
			t.Errorf("%s %s gets a page: %t", test.method, test.path, !test.want)
		}
	}
}

// A page shows each condition once: parameters that only say how to read another one are none.
func TestConditionsOfAPage(t *testing.T) {
	query := url.Values{
		"bbox": {"1,2,3,4"}, "bbox-crs": {"x"}, "filter": {"a = 1"}, "filter-lang": {"cql2-text"}, "filter-crs": {"x"}, "name": {"Suva"},
	}
	var shown []string
	for _, c := range chips(query) {
		shown = append(shown, c.Text)
	}
	if got := strings.Join(shown, "; "); got != "bbox = 1,2,3,4; a = 1; name = Suva" {
		t.Error(got)
	}
}

// What is wrong with a request is said where people look: a number with a letter, an old link, and a form that nobody has sent.
func TestWhatPagesSayIsWrong(t *testing.T) {
	b := pageBench(t)
	const items = "/ogc/collections/towns/items?"
	for query, want := range map[string]string{
		"limit=12345678901x": "limit",
		"page-cursor=old":    "This link to a page is from an earlier state of the collection",
		"%ff=1":              "UTF-8 text without NUL",
	} {
		if got := b.get(items + query); got.StatusCode != http.StatusBadRequest || !strings.Contains(string(got.body), want) {
			t.Errorf("%s: %s\n%s", query, got.Status, got.body)
		}
	}
	if page := b.get(items + "f=html"); page.StatusCode != http.StatusOK || strings.Contains(string(page.body), `id="wrong-value"`) {
		t.Errorf("a page has a problem with a form that nobody has sent:\n%s", page.body)
	}
}

func TestWhoGetsAPage(t *testing.T) {
	h := &Handler{config: Config{Pages: &Pages{}}}
	for accept, want := range map[string]bool{"*/*": false, "*/*\ntext/html": true, "text/html, application/json": true, "*/*;q=0.5": false, "text/html;q=0.5, application/json": false} {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/ogc", nil)
		r.Header["Accept"] = strings.Split(accept, "\n")
		if h.wantsPage(r) != want {
			t.Errorf("%q: %t", accept, !want)
		}
	}
}

func TestDocumentsLinkToTheirPages(t *testing.T) {
	b := townBench(t, func(c *Config) { c.Pages = &Pages{BaseMap: "https://tiles.example.org/{z}/{x}/{y}.png"} })
	for path, mark := range map[string]string{"/ogc": "?", "/ogc/collections": "?", "/ogc/collections/towns": "?", "/ogc/collections?offset=1": "&"} {
		links := decode[struct{ Links []link }](t, b.get(path)).Links
		if !slices.ContainsFunc(links, func(l link) bool { return l.Type == typeHTML && l.Href == b.server.URL+path+mark+"f=html" }) {
			t.Errorf("%s: %+v", path, links)
		}
	}
	if policy := b.get("/ogc?f=html").Header.Get("Content-Security-Policy"); !strings.Contains(policy, "img-src 'self' data: https://tiles.example.org;") {
		t.Error(policy)
	}
}

func TestTitlesAndCrumbsOfPages(t *testing.T) {
	for _, test := range []struct {
		route, title, crumbs string
		status               int
	}{
		{routeLanding, "GIS", "", 200}, {routeConformance, "Conformance", "GIS", 200}, {routeAPI, "API definition", "GIS", 200}, {routeCollections, "Layers", "GIS", 200},
		{routeMatrixSets, "Tile matrix sets", "GIS", 200}, {routeMatrixSet, "WebMercatorQuad", "GIS", 200}, {routeCollection, "its title", "GIS Layers", 200},
		{routeItems, "Roads", "GIS Layers Roads", 400}, {routeItem, "Honua", "GIS Layers Roads Features", 200}, {routeItem, "its title", "GIS Layers Roads Features", 404},
	} {
		d := pageData{Route: test.route, Status: test.status, Catalog: "GIS", Layer: "Roads", Document: map[string]any{"title": "its title", "id": ""}}
		d.complete(url.Values{}, nil)
		var crumbs []string
		for _, c := range d.Crumbs {
			crumbs = append(crumbs, c.Title)
		}
		if d.Title != test.title || strings.Join(crumbs, " ") != test.crumbs {
			t.Errorf("%s: %q below %q", test.route, d.Title, crumbs)
		}
	}
}

func TestFormKeepsTheAddressWithoutPositionAndFault(t *testing.T) {
	properties := []model.Property{{Name: "width"}, {Name: "kind"}, {Name: "limit"}, {Name: "id"}}
	query := url.Values{"width": {"wide"}, "kind": {"road"}, "limit": {"5"}, "offset": {"9"}, cursorParameter: {"c"}, fieldValue: {"v"}}
	for status, want := range map[int][]field{200: {{"kind", "road"}, {"limit", "5"}, {"width", "wide"}}, 400: {{"kind", "road"}, {"limit", "5"}}} {
		d := pageData{Route: routeItems, Status: status, Document: map[string]any{"detail": "width has no limit"}}
		d.complete(query, properties)
		if !slices.Equal(d.Form.Kept, want) || len(d.Form.Comparisons) == 0 {
			t.Errorf("status %d: %+v", status, d.Form)
		}
	}
}

func TestColumnsOfAFeature(t *testing.T) {
	properties := []model.Property{{Name: "day", Type: "date"}, {Name: "blank", Type: "string"}, {Name: "long", Type: "string"}, {Name: "name", Type: "string"}}
	feature := map[string]any{"geometry": nil, "properties": map[string]any{"day": "2026-01-02", "blank": " ", "long": strings.Repeat("x", 101), "name": "Aosta", "added": 1}}
	for _, document := range []map[string]any{feature, {"features": []any{feature, feature}}} {
		if names := propertyNames(document, properties); !slices.Equal(names, []string{"day", "blank", "long", "name", "added"}) {
			t.Errorf("%q", names)
		}
	}
	if title := featureTitle(feature, properties); title != "Aosta" {
		t.Error(title)
	}
	for sorted, want := range map[string]column{
		"": {Name: "n", Path: "?sortby=%2Bn"}, "+n": {Name: "n", Sorted: "ascending", Path: "?sortby=-n"}, "-n": {Name: "n", Sorted: "descending", Path: "?sortby=%2Bn"},
	} {
		if got := (&pageData{}).column("n", url.Values{sortParameter: {sorted}, "offset": {"9"}}); got != want {
			t.Errorf("%q: %+v", sorted, got)
		}
	}
}

func TestTextsForTheirPlaces(t *testing.T) {
	for want, got := range map[string]string{
		"1,234,567": groupDigits("1234567"), "/ogc?f=json": localPath("https://ada@gis.example.org/ogc?f=json"), "a b c": headerText("a\nbéc"), "a-b-c": fileName("a\nb/c"),
		`"a\n"`: string(appendText(nil, "a\n")), `"a\""`: string(appendText(nil, `a"`)), `"a\\"`: string(appendText(nil, `a\`)),
		"CC0": creditOf(model.Terms{License: model.License{Name: "CC0"}}), "the town": creditOf(model.Terms{Attribution: "the town"}),
	} {
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	// Whether the replacement character is escaped depends on the version of Go.
	if got := string(appendText(nil, "a\xff")); got != `"a\ufffd"` && got != "\"a\ufffd\"" {
		t.Errorf("invalid UTF-8 becomes %q", got)
	}
}

func TestPortalShowsCatalogTitleAndGeoJSONDownload(t *testing.T) {
	b := pageBench(t)
	model := townModel()
	model.About.Title = "City parks"
	b.activate("digest-2", model)
	for _, path := range []string{"/ogc/collections/towns", "/ogc/collections/towns/items"} {
		b.get(path+"?f=html").shows(t, `height="24">City parks</a>`, `items?f=geojson-file">Download as GeoJSON`)
	}
}

func TestTableShowsIDColumnOnce(t *testing.T) {
	got := pageBench(t).get("/ogc/collections/" + url.PathEscape("odd id/ä") + "/items?f=html")
	got.shows(t, `/items/town%203">town 3</a>`)
	if n := strings.Count(string(got.body), ">town 3<"); n != 1 {
		t.Errorf("the id is shown %d times", n)
	}
}

func TestPrivatePortalAsksVisitorsToSignIn(t *testing.T) {
	b := privateBench(t)
	model := townModel()
	for i := range model.Services[0].Layers {
		model.Services[0].Layers[i].Private = true
	}
	b.activate("digest-3", model)
	for _, path := range []string{"/ogc?f=html", "/ogc/collections?f=html"} {
		b.get(path).shows(t, `There are no public layers. <a href="/ogc?login">Sign in</a>`)
		b.get(path, "Authorization", "water").shows(t, "No layers are available to you.")
	}
}

func TestFeatureIsHeadedByItsName(t *testing.T) {
	for columns, want := range map[string]string{
		"id name": "name", "operator_name NAME": "NAME", "stop_id stop_name": "stop_name", "ref stopName": "stopName",
		"owner_name name:en": "name:en", "nominal NOM_COMMUNE": "NOM_COMMUNE", "コード 施設名": "施設名", "street economy": "street", "": "7",
	} {
		var properties []model.Property
		values := map[string]any{}
		for name := range strings.FieldsSeq(columns) {
			properties = append(properties, model.Property{Name: name, Type: "string"})
			values[name] = name
		}
		if got := featureTitle(map[string]any{"id": "7", "properties": values}, properties); got != want {
			t.Errorf("%s: got %s, want %s", columns, got, want)
		}
	}
}
