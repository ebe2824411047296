package ogc

import (
	"net/http"
	"strings"
	"testing"
)

func TestAddressesOfHonuaServer(t *testing.T) {
	b := newBench(t, nil)
	b.write("towns.geojson", towns(3, "a"))
	model := townModel()
	b.activate("digest-1", model)
	service := model.Services[0].ID
	want := decode[featurePage](t, b.get("/ogc/collections/towns/items?limit=2")).ids()
	for _, path := range []string{"/collections/towns", "/collections/" + service + "::towns", "/" + service + "/collections/towns"} {
		page := decode[featurePage](t, b.get("/v1/ogc"+path+"/items?limit=2"))
		if page.ids() != want || !strings.HasPrefix(page.Links[0].Href, b.server.URL+"/v1/ogc/collections/towns/items") {
			t.Errorf("%s: features %s with the links %v", path, page.ids(), page.Links)
		}
	}
	for _, path := range []string{"/v1/ogc/other", "/v1/ogcx" + service, "/v1/ogc/x/" + service, "/v2/ogc"} {
		if got := b.get(path + "/collections/towns/items"); got.StatusCode != http.StatusNotFound {
			t.Errorf("%s: %s", path, got.Status)
		}
	}
}
