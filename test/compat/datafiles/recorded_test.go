//go:build system

package datafiles

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/compat/data"
)

// The recorded cluster of 0.11.0 has the layer zones, in EPSG:3832, with a polygon across 180°.
func TestRecordedPolygonsAreValidAfterTheUpgrade(t *testing.T) {
	c := data.Open(t, data.Team)
	c.Nodes[0].Start()
	c.AwaitReady()
	c.AwaitHealthy()
	c.CLI("cluster", "finish-upgrade").Expect(t, 0)
	const file = "environments/production/layers/zones.yaml"
	c.Repo.Write(file, strings.Replace(c.Repo.Git("show", "HEAD:"+file), "datasource: zones", "datasource: zones, srid: 3832", 1))
	next := c.Repo.Commit("Offer the zones in their own CRS")
	c.CLI("environment", "sync", "production").Expect(t, 0)
	c.CLI("deployment", "approve", "-e", "production", "--commit", next, "--approver", "reviewer").Expect(t, 0)
	c.AwaitServed("production", next)

	polygons := map[string]json.RawMessage{}
	for _, crs := range []string{"OGC/1.3/CRS84", "EPSG/0/3832"} {
		const items = "/environments/production/ogc/collections/zones/items?crs=http://www.opengis.net/def/crs/"
		response, err := c.Nodes[0].Get(t.Context(), items+crs)
		if err != nil {
			t.Fatal(err)
		}
		var served page
		if err := response.Decode(&served); err != nil || len(served.Features) != 2 {
			t.Fatalf("%v: %.300s", err, response.Body)
		}
		for i, f := range served.Features {
			polygons[fmt.Sprint(crs, " ", i)] = f.Geometry
		}
	}
	if invalid := invalidPolygons(t, polygons); len(invalid) > 0 {
		t.Errorf("GEOS finds these invalid: %q", invalid)
	}
}
