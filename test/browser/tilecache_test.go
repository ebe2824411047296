//go:build system && slow

package browser

import (
	"fmt"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/tiles"
)

// The map reads a small layer as features, and a large one as tiles.
func TestMapShowsRestoredDataBehindACache(t *testing.T) {
	c := startApproved(t, 1)
	cache := &proxied{t: t, dir: t.TempDir()}
	port := harness.TakePorts(t).Base()
	cache.startNginx(fmt.Sprintf(`proxy_cache_path cache keys_zone=tiles:1m;
		server { listen 127.0.0.1:%d; location / {
			proxy_pass http://%s; proxy_set_header Host $http_host; proxy_cache tiles; add_header X-Cache $upstream_cache_status;
		} }`, port, c.Nodes[0].HTTP))
	collections := fmt.Sprintf("http://127.0.0.1:%d/ogc/collections/", port)
	const dir = "environments/production/"
	c.Repo.Write(dir+"appsettings.json", `{"Ogc":{"Access":"public"},"ResponseCaching":{"Enabled":true,"Public":true,"MaxAgeSeconds":86400}}`)
	c.Repo.Write(dir+"datasources.json", `{"datasources":[
		{"id":"small","type":"GeoJSON","path":"small.geojson"}, {"id":"large","type":"GeoJSON","path":"large.geojson"}]}`)
	c.Repo.Write(dir+"metadata.json", `{"services":[{"id":"s","title":"s","layers":[
		{"id":"small","title":"Small","datasource":"small"}, {"id":"large","title":"Large","datasource":"large"}]}]}`)
	deploy := func(small, large int) string {
		c.Repo.Write(dir+"small.geojson", tiles.Parcels(small).GeoJSON())
		c.Repo.Write(dir+"large.geojson", tiles.Parcels(large).GeoJSON())
		commit := c.Repo.Commit("Export the parcels")
		c.CLI("deployment", "approve", waiting(t, c)).Expect(t, 0)
		c.AwaitServed("production", commit)
		c.AwaitSettled("production")
		return commit
	}
	good := deploy(25, 2500)
	deploy(36, 4900)
	p := openBrowser(t)
	// Features on the border of two tiles count twice.
	expect := func(layer string, count int) {
		t.Helper()
		p.open(collections + layer)
		p.await(fmt.Sprint(count, " features"), fmt.Sprintf(
			"[...document.querySelectorAll('.map')].some((map) => map.dataset.features >= %d && map.dataset.features < 1.3 * %[1]d)", count))
	}
	expect("small", 36)
	expect("large", 4900)
	const tile = "performance.getEntriesByType('resource').find((r) => r.name.includes('/WebMercatorQuad/')).name"
	url := evaluate[string](p, tile)
	harness.Eventually(t, patience, func() error {
		r, err := harness.Get(t.Context(), url)
		if err == nil && r.Header.Get("X-Cache") != "HIT" {
			err = fmt.Errorf("nginx does not cache %s: %v", url, r.Header)
		}
		return err
	})
	c.CLI("deployment", "rollback", "-e", "production", "--reason", "wrong export").Expect(t, 0)
	c.AwaitServed("production", good)
	expect("small", 25)
	expect("large", 2500)
}
