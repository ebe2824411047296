package ogc

import (
	"net/http"
	"strings"
	"testing"
)

// The parameter properties says which properties the features of any format have. A property may be named properties.
func TestShownProperties(t *testing.T) {
	b := townBench(t, nil)
	const items = "/ogc/collections/towns/items?limit=1&"
	for query, want := range map[string]string{
		"properties=": `"properties":{}}]`, "properties=size": `"properties":{"size":`, "f=csv&properties=size": "id,size,longitude,latitude,WKT\n",
		"f=csv&properties=": "id,longitude,latitude,WKT\n",
	} {
		if got := b.get(items + query); got.StatusCode != http.StatusOK || !strings.Contains(string(got.body), want) || strings.Contains(string(got.body), "port") {
			t.Errorf("%s: %s\n%s", query, got.Status, got.body)
		}
	}
	next, _ := find(decode[featurePage](t, b.get(items+"properties=")).Links, "next")
	if got := b.get(strings.TrimPrefix(next.Href, b.server.URL)); !strings.Contains(string(got.body), `"properties":{}}]`) {
		t.Errorf("%s forgets the parameter:\n%s", next.Href, got.body)
	}
	if got := b.get(items + "properties=sise"); got.StatusCode != http.StatusBadRequest || !strings.Contains(string(got.body), `\"size\"`) {
		t.Errorf("%s\n%s", got.Status, got.body)
	}
	b.write("towns.geojson", strings.ReplaceAll(towns(9, "coarse"), `"mark"`, `"properties"`))
	model := townModel()
	model.Services[0].Layers[0].Properties[1].Name = "properties"
	b.activate("digest-2", model)
	for query, want := range map[string]int{"properties=coarse": 9, "properties=fine": 0, "properties=size": 9} {
		if page := decode[featurePage](t, b.get(items+query)); *page.NumberMatched != want {
			t.Errorf("%s: %d", query, *page.NumberMatched)
		}
	}
}

func TestSeveralShownProperties(t *testing.T) {
	if got := townBench(t, nil).get("/ogc/collections/towns/items?limit=1&f=csv&properties=size,port"); !strings.HasPrefix(string(got.body), "id,size,port,longitude") {
		t.Errorf("%s: %s", got.Status, got.body)
	}
}
