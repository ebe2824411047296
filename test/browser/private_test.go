//go:build system

package browser

import (
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// startPrivate starts a node with the public layer cities and the private layer wells, whose 25 features need three pages.
func startPrivate(t *testing.T, access string) (node, readerToken string) {
	t.Helper()
	c := harness.Start(t, harness.Options{Nodes: 1, Idle: true, Adjust: func(_ *harness.Node, settings harness.Section) {
		settings["Auth"] = harness.Section{"AdminToken": proxyToken}
	}})
	var features []string
	for i := range 25 {
		features = append(features, fmt.Sprintf(`{"type":"Feature","id":%d,"geometry":{"type":"Point","coordinates":[%[1]d,%[1]d]},"properties":{"name":"hidden well"}}`, i))
	}
	for name, text := range map[string]string{
		"data/wells.geojson": `{"type":"FeatureCollection","features":[` + strings.Join(features, ",") + `]}`,
		"appsettings.json":   `{"Ogc":{"Access":"` + access + `","MaxLimit":10},"ResponseCaching":{"Enabled":true,"Public":true,"MaxAgeSeconds":600}}`,
		"datasources.json":   `{"datasources":[{"id":"cities","type":"GeoJSON","connectionString":"cities.geojson"},{"id":"wells","type":"GeoJSON","path":"data/wells.geojson"}]}`,
		"metadata.json": `{"services":[{"id":"gis","title":"GIS","layers":[{"id":"cities","title":"Cities","datasource":"cities","geometryType":"Point","srid":4326},
			{"id":"wells","title":"Wells","datasource":"wells","geometryType":"Point","srid":4326,"access":"private"}]}]}`,
	} {
		c.Repo.Write("environments/development/"+name, text)
	}
	c.Repo.Commit("Add a private layer")
	c.Nodes[0].Start()
	c.Nodes[0].AwaitReady()
	made := c.As(harness.Credentials{Token: proxyToken}, "token", "create", "--role", "reader@development/gis").Expect(t, 0)
	return c.Nodes[0].HTTP, strings.TrimSpace(made.Out)
}

// GDAL and QGIS read all pages of a private layer through nginx, which caches all that it may. A stranger gets none of it.
func TestPrivateLayerBehindACache(t *testing.T) {
	node, token := startPrivate(t, "public")
	p := &proxied{t: t, dir: t.TempDir()}
	proxy := fmt.Sprintf("127.0.0.1:%d", harness.TakePorts(t).Base())
	p.startNginx(fmt.Sprintf(`proxy_cache_path cache keys_zone=layers:1m;
server { listen %s; location / { proxy_pass http://%s; proxy_set_header Host $http_host;
proxy_cache layers; proxy_cache_valid any 10m; add_header X-Cache $upstream_cache_status; } }`, proxy, node))
	address := "http://" + proxy + "/ogc"
	strangersList := func() error {
		r, err := harness.Get(t.Context(), address+"/collections")
		if r.Header.Get("X-Cache") != "HIT" || strings.Contains(string(r.Body), "wells") {
			return fmt.Errorf("%v %s, %v", r.Header, r.Body, err)
		}
		return nil
	}
	harness.Eventually(t, harness.StartWithin, strangersList)
	if list := p.run("curl", "-s", "-H", "Accept:", "-H", "Accept-Encoding: gzip", "--compressed", "-u", "a:"+token, address+"/collections"); !strings.Contains(list, "wells") {
		t.Errorf("a reader gets the list of a stranger: %s", list)
	}
	for _, landing := range []string{address, address + "?login"} {
		copied := p.run("env", "GDAL_HTTP_USERPWD=reader:"+token, "ogr2ogr", "-f", "CSV", "/vsistdout/", "OAPIF:"+landing, "wells")
		if n := strings.Count(copied, "hidden well"); n != 25 {
			t.Errorf("GDAL copies %d features from %s", n, landing)
		}
		if shown := strings.TrimSpace(p.run("/usr/bin/python3", "testdata/count_in_qgis.py", landing, "wells", "", token)); shown != "25" {
			t.Errorf("QGIS shows %s features of %s", shown, landing)
		}
	}
	if err := strangersList(); err != nil {
		t.Error(err)
	}
	if r, err := harness.Get(t.Context(), address+"/collections/wells/items?limit=10"); r.Code != http.StatusUnauthorized {
		t.Errorf("a stranger gets %d, %v", r.Code, err)
	}
	err := filepath.WalkDir(filepath.Join(p.dir, "cache"), func(path string, _ fs.DirEntry, err error) error {
		if stored, _ := os.ReadFile(path); strings.Contains(string(stored), "wells") {
			t.Errorf("the cache has %q", stored)
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
}

// A visitor signs in from the list of layers, and comes back to it. The console marks the layer, and says how to connect.
func TestSigningInToAPrivateLayer(t *testing.T) {
	node, token := startPrivate(t, "private")
	p := openBrowser(t)
	p.open("http://" + node + "/ogc/collections")
	p.press("Sign in")
	p.shows("Sign in to Honua")
	p.fill("Token", token)
	p.press("Sign in")
	p.shows("Wells")
	p.open("http://" + node + "/ogc/collections/wells/items")
	p.shows("hidden well")
	p.open("http://" + node + "/ui/")
	p.shows("may read private layers")
	p.press("Sign out")
	p.shows("Sign in to Honua")
	p.fill("Token", proxyToken)
	p.press("Sign in")
	p.shows("Overview")
	p.open("http://" + node + "/ui/layers/development/wells")
	p.shows("hidden well")
	p.shows("Private")
	p.await("the example for GDAL", `document.body.textContent.includes('GDAL_HTTP_USERPWD')`)
}
