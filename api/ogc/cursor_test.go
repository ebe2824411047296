package ogc

import (
	"net/http"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
)

// A link to a page no longer works once the layer's order has changed. The error links to the first page with the other
// parameters.
func TestOutdatedCursor(t *testing.T) {
	b := townBench(t, nil)
	next, _ := find(decode[featurePage](t, b.get("/ogc/collections/towns/items?limit=3&port=true")).Links, "next")
	path := strings.TrimPrefix(next.Href, b.server.URL)
	if page := decode[featurePage](t, b.get(path)); page.ids() != "7 9 11" {
		t.Errorf("%s leads to %s", path, page.ids())
	}
	model := townModel()
	model.Services[0].Layers[0].IDColumn = "name"
	b.activate("digest-2", model)
	got := b.get(path)
	if got.StatusCode != http.StatusBadRequest || got.Header.Get("Content-Type") != "application/problem+json" {
		t.Fatalf("%s\n%s", got.Status, got.body)
	}
	var problem problemDocument
	got.StatusCode = http.StatusOK
	problem = decode[problemDocument](t, got)
	start, ok := find(problem.Links, "start")
	if !ok || start.Href != b.server.URL+"/ogc/collections/towns/items?limit=3&port=true" || !strings.Contains(problem.Detail, start.Href) {
		t.Errorf("%+v", problem)
	}
	if page := decode[featurePage](t, b.get(strings.TrimPrefix(start.Href, b.server.URL))); len(page.Features) != 3 {
		t.Errorf("the start has %d features", len(page.Features))
	}
	// URLs with an offset, which programs may have stored, still work.
	if page := decode[featurePage](t, b.get("/ogc/collections/towns/items?offset=5&limit=2")); len(page.Features) != 2 {
		t.Errorf("%d features at an offset", len(page.Features))
	}
	if got := b.get("/ogc/collections/towns/items?page-cursor=" + geo.Cursor{Key: "id"}.String()); got.StatusCode != http.StatusBadRequest {
		t.Error(got.Status)
	}
}

// A layer whose configuration lists no properties still has property filters, with booleans as GIS clients write them,
// and queryables.
func TestUndeclaredProperties(t *testing.T) {
	b := townBench(t, nil)
	const items = "/ogc/collections/odd%20id%2F%C3%A4/items"
	for query, want := range map[string]int{"port=1": 50, "port=false": 50, "size=30": 1, "mark=a&founded=2000-01-05": 1, "datetime=2000-01-05": 1} {
		if page := decode[featurePage](t, b.get(items+"?"+query)); *page.NumberMatched != want {
			t.Errorf("%s: %d", query, *page.NumberMatched)
		}
	}
	if got := b.get(items + "?nothing=1"); got.StatusCode != http.StatusBadRequest {
		t.Errorf("a property that no feature has: %s", got.Status)
	}
	document := decode[map[string]any](t, b.get("/ogc/collections/odd%20id%2F%C3%A4/queryables"))
	if dig(document, "properties", "size", "type") != "integer" || dig(document, "properties", "founded", "format") != "date" {
		t.Errorf("%v", document)
	}
}

// The parameter sortby accepts several properties and a plus that is not escaped. A property may be named sortby, and a
// link to a page of another order is refused.
func TestSortby(t *testing.T) {
	b := townBench(t, nil)
	const items = "/ogc/collections/towns/items?limit=4&"
	for query, want := range map[string]string{
		"sortby=port,-size": "100 98 96 94", "sortby=+port,-size": "100 98 96 94", "sortby=-port,%2Bsize": "1 3 5 7",
		"sortby=-size&bbox=-170,-1,-160,1": "21 20 19 18", "sortby=-founded&port=true": "99 97 95 93", "sortby=-share&offset=2": "98 97 96 95",
	} {
		if page := decode[featurePage](t, b.get(items+query)); page.ids() != want {
			t.Errorf("%s: %s, not %s", query, page.ids(), want)
		}
	}
	next, _ := find(decode[featurePage](t, b.get(items+"sortby=-size")).Links, "next")
	other := strings.Replace(strings.TrimPrefix(next.Href, b.server.URL), "sortby=-size", "sortby=size", 1)
	if got := b.get(other); got.StatusCode != http.StatusBadRequest || !strings.Contains(string(got.body), "Begin again at") {
		t.Errorf("%s: %s", other, got.Status)
	}
	b.write("towns.geojson", strings.ReplaceAll(towns(9, "coarse"), `"mark"`, `"sortby"`))
	model := townModel()
	model.Services[0].Layers[0].Properties[1].Name = "sortby"
	b.activate("digest-2", model)
	for query, want := range map[string]int{"sortby=coarse": 9, "sortby=fine": 0, "sortby=size": 9} {
		if page := decode[featurePage](t, b.get(items+query)); *page.NumberMatched != want {
			t.Errorf("%s: %d", query, *page.NumberMatched)
		}
	}
}
