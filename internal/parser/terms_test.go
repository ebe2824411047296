package parser

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

func TestTermsAreInherited(t *testing.T) {
	files := func(license string) []File {
		return []File{{Path: MetadataPath("production"), Content: []byte(strings.ReplaceAll(`{
"catalog": {"title": "Maps", "license": `+license+`, "attribution": "Town"},
"dataSources": [{"id": "d", "type": "GeoJSON", "connectionString": "a"}],
"services": [
 {"id": "s", "layers": [{"id": "a", REST}, {"id": "b", "license": "https://example.org/l", REST}]},
 {"id": "t", "attribution": "County", "license": {"name": "Ours", "url": "javascript:alert(1)"}, "layers": [{"id": "c", REST}]}]}`,
			"REST", `"datasource": "d", "geometryType": "Point"`))}}
	}
	parsed := ParseIn(model.Dialect(4), "production", files(`"CC-BY-4.0"`))
	if parsed.Model == nil || parsed.Model.About.Title != "Maps" || parsed.Dialect != model.Dialect(4) || parsed.Must || len(parsed.Problems) != 1 {
		t.Fatalf("%+v", parsed)
	}
	for id, want := range map[string]model.Terms{
		"a": {License: model.License{Name: "CC-BY-4.0", URL: "https://spdx.org/licenses/CC-BY-4.0.html"}, Attribution: "Town"},
		"b": {License: model.License{Name: "https://example.org/l", URL: "https://example.org/l"}, Attribution: "Town"},
		"c": {License: model.License{Name: "Ours"}, Attribution: "County"},
	} {
		if layer, _ := parsed.Model.Layer(id); layer.Terms != want {
			t.Errorf("%s: %+v", id, layer.Terms)
		}
	}
	if earlier := ParseIn(model.Dialect(3), "production", files(`"CC0-1.0"`)).Model; earlier.About != (model.About{}) || earlier.Services[1].Terms != (model.Terms{}) {
		t.Errorf("a version of an earlier dialect changes its meaning: %+v", earlier)
	}
}
