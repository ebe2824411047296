package ogc

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"
)

func TestFilterPages(t *testing.T) {
	b := townBench(t, nil)
	path := "/ogc/collections/towns/items?limit=20&filter-lang=cql2-json&filter=" + url.QueryEscape(`{"op":"=","args":[{"property":"port"},true]}`)
	seen := 0
	for path != "" {
		page := decode[featurePage](t, b.get(path))
		for _, f := range page.Features {
			if f.Properties["port"] != true {
				t.Errorf("%s has %s", path, f.ID)
			}
		}
		seen += len(page.Features)
		if *page.NumberMatched != 50 || seen > 50 {
			t.Fatalf("%s: %d matched, %d seen", path, *page.NumberMatched, seen)
		}
		next, _ := find(page.Links, "next")
		path = strings.TrimPrefix(next.Href, b.server.URL)
	}
	if seen != 50 {
		t.Errorf("the pages have %d features", seen)
	}
	// A layer whose configuration lists no properties has those of its data source.
	if page := decode[featurePage](t, b.get("/ogc/collections/odd%20id%2F%C3%A4/items?filter=size=30")); page.ids() != `"town 3"` {
		t.Error(page.ids())
	}
}

func TestWrongFilters(t *testing.T) {
	b := townBench(t, nil)
	for query, want := range map[string]string{
		"filter=" + url.QueryEscape("size > 'x'"):           `at character 8: "size" is compared with a number`,
		"filter=" + url.QueryEscape("Size > 1"):             `there is "size"`,
		"filter=" + url.QueryEscape("extra = 1"):            "objects or arrays",
		"filter=" + url.QueryEscape(`{"op":"="}`):           "add filter-lang=cql2-json",
		"filter=&filter-lang=cql2-text":                     "the filter ends where",
		"filter=true&filter-lang=sql":                       "filter-lang must be cql2-text or cql2-json",
		"filter=true&filter-crs=EPSG:4326":                  "filter-crs must be one of",
		"filter=" + strings.Repeat("(", 101) + "true":       "more than 100 levels",
		"filter=" + strings.Repeat("a", 65<<10):             "longer than 65536 bytes",
		"filter=name%20=%20%27%00%27":                       "without NUL",
		"filter=true&filter=false":                          "given once only",
		"filter=" + url.QueryEscape("name = <b>x</b>"):      "should stand here",
		"filter=" + url.QueryEscape("name = 'x'; DROP x--"): "no meaning here",
	} {
		got := b.get("/ogc/collections/towns/items?" + query)
		status := got.StatusCode
		got.StatusCode = http.StatusOK
		if problem := decode[problemDocument](t, got); status != http.StatusBadRequest || !strings.Contains(problem.Detail, want) {
			t.Errorf("%.80s: %d %s", query, status, problem.Detail)
		}
	}
}

func TestFilterThatTakesTooLong(t *testing.T) {
	for name, world := range map[string]func(*bench) world{"GeoJSON": geoJSONWorld, "GeoPackage": geoPackageWorld} {
		s := newSuite(t, world)
		s.handler.config.FilterTime = time.Nanosecond
		got := s.get("/ogc/collections/towns/items?filter=size=30")
		if got.StatusCode != http.StatusBadRequest || !strings.Contains(string(got.body), "no whole page within 1ns") {
			t.Errorf("%s: %s\n%s", name, got.Status, got.body)
		}
		if got := s.get("/ogc/collections/towns/items?size=30"); got.StatusCode != http.StatusOK {
			t.Errorf("%s: without a filter: %s", name, got.Status)
		}
	}
}

// A property named filter can still be selected by its value, as before the parameter filter existed.
func TestPropertyNamedFilter(t *testing.T) {
	b := townBench(t, nil)
	b.write("towns.geojson", strings.ReplaceAll(towns(9, "coarse"), `"mark"`, `"filter"`))
	model := townModel()
	model.Services[0].Layers[0].Properties[1].Name = "filter"
	b.activate("digest-2", model)
	for query, want := range map[string]int{"filter=coarse": 9, "filter=fine": 0, "filter=size=30": 1, "filter=filter='coarse'": 9} {
		if page := decode[featurePage](t, b.get("/ogc/collections/towns/items?"+query)); *page.NumberMatched != want {
			t.Errorf("%s: %d", query, *page.NumberMatched)
		}
	}
}
