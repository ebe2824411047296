//go:build !quickrace

package ogc

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// A list of 10,000 collections is rendered once for each host name, stays kept while other documents are requested, and can be
// read in parts.
func TestManyCollections(t *testing.T) {
	const count = 10_000
	b := newBench(t, func(c *Config) { c.Pages = &Pages{Assets: "/ui/static"} })
	b.write("towns.geojson", towns(100, "a"))
	b.activate("digest-1", manyLayers(count))
	ask := func(host, path string) *httptest.ResponseRecorder {
		t.Helper()
		request := httptest.NewRequest(http.MethodGet, path, nil)
		request.Host = host
		recorder := httptest.NewRecorder()
		b.handler.ServeHTTP(recorder, request)
		if recorder.Code != http.StatusOK {
			t.Fatalf("%s: %d %.200s", path, recorder.Code, recorder.Body)
		}
		return recorder
	}
	hosts := []string{"10.20.30.40:5000", "features.of-a-town-with-a-long-name.example.org"}
	list := func(host string) *page {
		if whole := ask(host, "/environments/production/ogc/collections"); strings.Count(whole.Body.String(), `"itemType":"feature"`) != count {
			t.Errorf("%s: the list is not whole", host)
		}
		kept, _ := b.handler.documentCaches.Load("production")
		cached, _ := kept.(*documentCache).pages.Get(pageKey{base: "http://" + host + "/environments/production/ogc", route: routeCollections})
		return cached
	}
	made := map[string]*page{}
	for range 3 {
		for _, host := range hosts {
			kept := list(host)
			if kept == nil || (made[host] != nil && made[host] != kept) {
				t.Errorf("%s: the list was made again", host)
			}
			made[host] = kept
			ask(host, "/environments/production/ogc/collections/layer-00007")
		}
	}
	seen := map[string]bool{}
	path := "/ogc/collections?limit=3000"
	pages := 0
	for ; path != ""; pages++ {
		document := decode[collections](t, b.get(path))
		for _, c := range document.Collections {
			seen[c.ID] = true
		}
		if _, back := find(document.Links, "prev"); back != (pages > 0) || len(document.Collections) > 3000 {
			t.Errorf("%s: %d collections, %+v", path, len(document.Collections), document.Links)
		}
		next, _ := find(document.Links, "next")
		path = strings.TrimPrefix(next.Href, b.server.URL)
	}
	if len(seen) != count || pages != 4 {
		t.Errorf("%d pages have %d collections", pages, len(seen))
	}
	first := b.get("/ogc/collections", "Accept", "text/html")
	if text := string(first.body); first.StatusCode != http.StatusOK || strings.Count(text, `class="card"`) != cardsPerPage || !strings.Contains(text, `rel="next"`) {
		t.Errorf("a browser gets %s with %d layers", first.Status, strings.Count(text, `class="card"`))
	}
	for _, query := range []string{"limit=0", "limit=x", "offset=-1", "limit=1&bbox=1,2,3,4"} {
		if got := b.get("/ogc/collections?" + query); got.StatusCode != http.StatusBadRequest {
			t.Errorf("%s: %s", query, got.Status)
		}
	}
	if document := decode[collections](t, b.get("/ogc/collections?offset=99999&f=json")); len(document.Collections) != 0 {
		t.Errorf("%d collections after the last one", len(document.Collections))
	}
}
