package ogc

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

// A property that a layer does not publish is nowhere: not in features, schemas, tiles, downloads or messages, and no request
// can filter or sort by it.
func TestHiddenProperties(t *testing.T) {
	b := newBench(t, nil)
	b.write("towns.geojson", `{"type":"FeatureCollection","features":[
		{"type":"Feature","id":1,"salary":77001,"geometry":{"type":"Point","coordinates":[1,2],"salary":77001},"properties":{"name":"a","salary":77001}},
		{"type":"Feature","id":2,"geometry":{"type":"GeometryCollection","geometries":[{"type":"Point","coordinates":[1,2],"salary":77002}]},"properties":{"salary":77002,"name":"b"}}]}`)
	m := townModel()
	layer := &m.Services[0].Layers[0]
	layer.Properties = []model.Property{{Name: "name", Type: "string"}}
	layer.GeometryType = "Geometry"
	b.activate("digest-1", m)
	const collection = "/ogc/collections/towns"
	for _, path := range []string{
		"", "/items", "/items/1", "/items/2", "/items?f=csv", "/items?f=gpkg", "/queryables", "/sortables", "/schema", "/schema/feature", "/tiles/WebMercatorQuad",
		"/tiles/WebMercatorQuad?f=tilejson", "/tiles/WebMercatorQuad/0/0/0", "/items?sortby=-name", "/items?limit=1",
	} {
		got := b.get(collection + path)
		if got.StatusCode != http.StatusOK || strings.Contains(string(got.body), "salary") || strings.Contains(string(got.body), "7700") {
			t.Errorf("%s: %s %s", path, got.Status, got.body)
		}
	}
	for _, query := range []string{
		"salary=77001", "sortby=salary", "sortby=salaries", "sortby=nam", "filter=" + url.QueryEscape("salary=77001"), "filter=" + url.QueryEscape("Salary=77001"),
		"filter=nme=1", "filter-lang=cql2-json&filter=" + url.QueryEscape(`{"op":"=","args":[{"property":"salary"},77001]}`),
	} {
		got := b.get(collection + "/items?" + query)
		told := strings.ReplaceAll(string(got.body), `salary\"`, "")
		if got.StatusCode != http.StatusBadRequest || strings.Contains(query, "salary") != strings.Contains(string(got.body), `salary\"`) || strings.Contains(told, "salary") {
			t.Errorf("%s: %s %s", query, got.Status, got.body)
		}
	}
}

// Parameters and filters tell numbers with 20 digits apart.
func TestLongNumbers(t *testing.T) {
	b := newBench(t, nil)
	b.write("towns.geojson", `{"type":"FeatureCollection","features":[
		{"type":"Feature","id":1,"geometry":null,"properties":{"nr":12345678901234567890}},{"type":"Feature","id":2,"geometry":null,"properties":{"nr":12345678901234567891}}]}`)
	model := townModel()
	model.Services[0].Layers[0].Properties = nil
	b.activate("digest-1", model)
	for query, want := range map[string]string{
		"nr=12345678901234567891": "2", "nr=12345678901234567892": "", "filter=nr%3E12345678901234567890": "2", "filter=nr%20IN%20(12345678901234567890,5)": "1",
	} {
		if got := decode[featurePage](t, b.get("/ogc/collections/towns/items?"+query)).ids(); got != want {
			t.Errorf("%s: %q, not %q", query, got, want)
		}
	}
	if got := b.get("/ogc/collections/towns/items?nr=1.5"); got.StatusCode != http.StatusBadRequest || !strings.Contains(string(got.body), "must be an integer") {
		t.Errorf("%s %s", got.Status, got.body)
	}
}
