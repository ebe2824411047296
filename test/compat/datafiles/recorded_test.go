//go:build system

package datafiles

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/compat/data"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// The recorded cluster of 0.11.0 has the layer zones, in EPSG:3832, with a polygon across 180°.
func TestRecordedPolygonsAreValidAfterTheUpgrade(t *testing.T) {
	c := data.Open(t, data.Team)
	const file = "environments/production/layers/zones.yaml"
	c.Repo.Write(file, strings.Replace(c.Repo.Git("show", "HEAD:"+file), "datasource: zones", "datasource: zones, srid: 3832", 1))
	upgradeAndDeploy(t, c, "Offer the zones in their own CRS")
	wantValidPolygons(t, c, "zones", "EPSG/0/3832", 2)
}

// 0.10.0 did not cut shapes. The first deployment after the upgrade does, and must still find them within their datum.
func TestFijianLayerOfTheTenthReleaseDeploys(t *testing.T) {
	c := data.Open(t, data.Pacific)
	c.Repo.Write("environments/production/appsettings.json", `{"Ogc": {"MaxLimit": 500}}`)
	upgradeAndDeploy(t, c, "Limit the pages")
	wantValidPolygons(t, c, "boundary", "EPSG/0/3460", 1)
}

// upgradeAndDeploy starts a recorded cluster, finishes its upgrade, and then deploys the working tree to production.
func upgradeAndDeploy(t *testing.T, c *harness.Cluster, message string) {
	t.Helper()
	c.Nodes[0].Start()
	c.AwaitReady()
	c.AwaitHealthy()
	c.CLI("cluster", "finish-upgrade").Expect(t, 0)
	next := c.Repo.Commit(message)
	c.CLI("environment", "sync", "production").Expect(t, 0)
	c.CLI("deployment", "approve", "-e", "production", "--commit", next, "--approver", "reviewer").Expect(t, 0)
	c.AwaitServed("production", next)
}

// wantValidPolygons checks the features of a layer in CRS84, and in the CRS of its file.
func wantValidPolygons(t *testing.T, c *harness.Cluster, layer, ownCRS string, features int) {
	t.Helper()
	items := "/environments/production/ogc/collections/" + layer + "/items?crs=http://www.opengis.net/def/crs/"
	polygons := map[string]json.RawMessage{}
	for _, crs := range []string{"OGC/1.3/CRS84", ownCRS} {
		response, err := c.Nodes[0].Get(t.Context(), items+crs)
		if err != nil {
			t.Fatal(err)
		}
		var served page
		if err := response.Decode(&served); err != nil || len(served.Features) != features {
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
