//go:build system && oldreleases

package datafiles

import (
	"encoding/json"
	"errors"
	"path/filepath"
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// 0.10.0 did not cut shapes. The first deployment after the upgrade does, and must still find them within their datum.
func TestFijianLayerOfTheTenthReleaseDeploys(t *testing.T) {
	s := newSite(t, released.Binary(t, released.Tenth))
	all := regions()
	boundary := all[slices.IndexFunc(all, func(r region) bool { return r.name == "boundary" })]
	boundary.write(t, filepath.Join(s.Repo.Dir, "boundary.gpkg"), boundary.features())
	if _, err := s.run("layer", "add", "boundary.gpkg", "--id", "boundary"); err != nil {
		t.Fatal(err)
	}
	s.publish()

	node := s.Nodes[0]
	node.Stop()
	node.Use(harness.Binary(t))
	node.Start()
	node.AwaitReady()
	harness.Eventually(t, harness.StartWithin, func() error {
		if r := s.CLI("cluster", "finish-upgrade"); r.Code != 0 {
			return errors.New(r.Err)
		}
		return nil
	})
	s.Repo.Write("environments/development/appsettings.json", `{"Ogc": {"MaxLimit": 500}}`)
	s.AwaitServed("development", s.Repo.Commit("Limit the pages"))

	polygons := map[string]json.RawMessage{}
	for _, crs := range []string{"OGC/1.3/CRS84", "EPSG/0/3460"} {
		polygons[crs] = s.features("boundary", "http://www.opengis.net/def/crs/"+crs).Features[0].Geometry
	}
	if invalid := invalidPolygons(t, polygons); len(invalid) > 0 {
		t.Errorf("GEOS finds the polygon invalid in %q", invalid)
	}
}
