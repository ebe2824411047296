package ogc

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

func TestSearchOfCollections(t *testing.T) {
	for _, size := range []int{20, 10_000} {
		b := pageBench(t)
		model := manyLayers(size)
		last := &model.Services[0].Layers[size-1]
		last.Title = "Bäume <i>"
		last.Description = "Street trees"
		b.activate("digest-2", model)
		for search, want := range map[string]int{"": size, "layer-0001": 10, "TREES bÄume": 1, "trees towns": 0, "towns": size - 1} {
			document := decode[collections](t, b.get("/ogc/collections?limit=5&q="+url.QueryEscape(search)))
			if *document.NumberMatched != want || len(document.Collections) != min(want, 5) {
				t.Errorf("%q among %d: %d match, %d are listed", search, size, *document.NumberMatched, len(document.Collections))
			}
			if next, found := find(document.Links, "next"); found && !strings.Contains(next.Href, "q="+url.QueryEscape(search)) {
				t.Errorf("%q: the next page is %s", search, next.Href)
			}
		}
		page := b.get("/ogc/collections?f=html&q=%3Ci%3E")
		page.shows(t, "1 layer<", "Bäume <i>", "Street trees", "Points", `value="<i>"`)
		if strings.Contains(string(page.body), "<i>") {
			t.Errorf("text has become markup:\n%s", page.body)
		}
		if got := b.get("/ogc/collections?q=" + strings.Repeat("a+", maxSearchWords+1)); got.StatusCode != http.StatusBadRequest {
			t.Errorf("too many words: %s", got.Status)
		}
	}
}

// The pages are the same, byte for byte, with and without hidden rows and private layers.
func TestPagesHaveNoTraceOfWhatIsHidden(t *testing.T) {
	const (
		open   = `{"type":"Feature","id":1,"geometry":{"type":"Point","coordinates":[7,47]},"properties":{"status":"open"}}`
		closed = `{"type":"Feature","id":2,"geometry":{"type":"LineString","coordinates":[[30,10],[31,11]]},"properties":{"status":"closed","reason":1}}`
	)
	b := pageBench(t)
	pages := func(digest, features string, private ...string) (all []string) {
		b.write("towns.geojson", `{"type":"FeatureCollection","features":[`+features+`]}`)
		m := townModel()
		layers := []model.Layer{{ID: "wells", DataSource: "towns", Service: "gis-service", Filter: "status = 'open'"}}
		for _, id := range private {
			layers = append(layers, model.Layer{ID: id, Title: "Secret wells", DataSource: "gone", Service: "gis-service", Private: true})
		}
		m.Services[0].Layers = layers
		b.activate(digest, m)
		for _, path := range []string{"?", "/collections?", "/collections?q=wells&", "/collections?q=secret&", "/collections/wells?"} {
			all = append(all, string(b.get("/ogc"+path+"f=html").body))
		}
		return all
	}
	plain := pages("digest-2", open, "one") // with any private layer, pages offer to sign in
	for i, page := range pages("digest-3", closed+","+open, "two", "three") {
		if page != plain[i] || strings.Contains(page, "Secret") {
			t.Errorf("%s\nwithout the hidden data:\n%s", page, plain[i])
		}
	}
	b.get("/ogc/collections?f=html").shows(t, "1 layer<", ">1 feature<", "Points")
}

func TestPageOfALayer(t *testing.T) {
	b := pageBench(t)
	m := townModel()
	layer := &m.Services[0].Layers[0]
	layer.BBox = []float64{-71.15973344377686, 42.35350619765158, -71.06729690368995, 42.402529952644386}
	layer.Terms.License = model.License{Name: "CC0", URL: "https://example.org/cc0"}
	b.activate("digest-2", m)
	page := b.get("/ogc/collections/towns?f=html")
	page.shows(t, "100 features", "71.160° W to 71.067° W<br>42.354° N to 42.403° N", "WGS 84", `href="https://example.org/cc0">CC0`,
		"<code>founded</code></td><td>date", "Download as CSV", "<details><summary>MapLibre")
	b.get("/ogc/collections/odd%20id%2F%C3%A4?f=html").shows(t, `data-map="/ogc/collections/odd%20id%2F%C3%A4"`, "<code>size</code></td><td>integer", "Points")
	if broken := b.get("/ogc/collections/gone?f=html"); broken.StatusCode != http.StatusOK || !strings.Contains(string(broken.body), "<dd data-count></dd>") {
		t.Errorf("a layer whose file is missing: %s\n%s", broken.Status, broken.body)
	}
}

func TestCardNamesTheGeometryOfAnUntypedFile(t *testing.T) {
	b := pageBench(t)
	m := townModel()
	m.Services[0].Layers = []model.Layer{{ID: "towns", DataSource: "towns", Service: "gis-service", GeometryType: "Geometry"}}
	b.activate("digest-2", m)
	b.get("/ogc/collections?f=html").shows(t, "Points")
}
