//go:build system && slow

package browser

import (
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/tiles"
)

func TestMapsKeepToTheZoomRange(t *testing.T) {
	c := startApproved(t, 1)
	const dir = "environments/production/"
	c.Repo.Write(dir+"parcels.geojson", tiles.Parcels(4900).GeoJSON())
	c.Repo.Write(dir+"datasources.json", `{"datasources":[{"id":"parcels","type":"GeoJSON","path":"parcels.geojson"}]}`)
	c.Repo.Write(dir+"metadata.json", `{"services":[{"id":"s","title":"s","layers":[
		{"id":"near","title":"Near","datasource":"parcels","minZoom":15},
		{"id":"far","title":"Far","datasource":"parcels","maxZoom":10}]}]}`)
	commit := c.Repo.Commit("Limit the zoom levels")
	c.CLI("deployment", "approve", waiting(t, c)).Expect(t, 0)
	c.AwaitServed("production", commit)
	portal := "http://" + c.Nodes[0].HTTP + "/ogc"

	p := openBrowser(t)
	const hasFeatures = "document.querySelector('.map')?.dataset.features > 0"
	p.open(portal + "/collections/near")
	p.shows("Zoom in to see the features.")
	p.press("+")
	p.press("+")
	p.await("features from minZoom on", hasFeatures)
	p.open(portal + "/collections/far")
	p.await("features beyond maxZoom", hasFeatures)
	p.open(portal)
	p.await("both thumbnails", "document.querySelectorAll('canvas[data-features]').length === 2")

	desktop := &proxied{t: t, dir: t.TempDir()}
	for layer, zoom := range map[string]string{"near": "14", "far": "9"} {
		tileJSON := portal + "/collections/" + layer + "/tiles/WebMercatorQuad?f=tilejson"
		if drawn := desktop.run("/usr/bin/python3", "testdata/tiles_in_qgis.py", tileJSON, zoom, "17"); drawn != "True\nTrue\n" {
			t.Errorf("QGIS draws %s at the zoom levels %s and 17: %q", layer, zoom, drawn)
		}
	}
}
