//go:build system

package browser

import (
	"image"
	"image/color"
	"image/png"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/honua-io/honua-gitops/test/harness"
)

const (
	streetsSwitch = "document.querySelector('.map-streets input')"
	// foreignRequests lists what a page has requested from other origins.
	foreignRequests = "performance.getEntriesByType('resource').map((r) => r.name).filter((name) => !name.startsWith(location.origin))"
	// redGround is true if a map shows the tiles of startTileServer.
	redGround = `(() => {
		const pixel = document.querySelector('.map canvas')?.getContext('2d').getImageData(400, 60, 1, 1).data;
		return pixel && pixel[0] > pixel[1] + 40;
	})()`
)

// startTileServer serves red tiles, and counts the requests. Each has to follow OpenStreetMap's tile usage policy.
func startTileServer(t *testing.T) (server *httptest.Server, requests *atomic.Int64) {
	requests = new(atomic.Int64)
	server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		if !regexp.MustCompile(`^http://127\.0\.0\.1:\d+/$`).MatchString(r.Referer()) || r.Header.Get("Cache-Control") != "" {
			t.Errorf("a tile is requested with %v, not with only the origin as its Referer, and from the cache if possible", r.Header)
		}
		_ = png.Encode(w, image.NewPaletted(image.Rect(0, 0, 256, 256), color.Palette{color.RGBA{R: 255, A: 255}}))
	}))
	t.Cleanup(server.Close)
	return server, requests
}

func TestStreetsLoadOnlyOnRequest(t *testing.T) {
	tiles, requests := startTileServer(t)
	c := harness.Start(t, harness.Options{Nodes: 1, Adjust: func(_ *harness.Node, settings harness.Section) {
		settings["Ui"] = harness.Section{"Streets": harness.Section{"Url": tiles.URL + "/{z}/{x}/{y}.png"}}
	}})
	portal := address(c.Nodes[0]) + "/ogc/collections/cities"
	console := address(c.Nodes[0]) + "/ui/layers/development/cities"
	p := openBrowser(t)
	expectOff := func(url string) {
		t.Helper()
		p.open(url)
		p.shows("Streets from " + strings.TrimPrefix(tiles.URL, "http://"))
		p.await("features, and a switch that is off", "document.querySelector('.map').dataset.features > 0 && !"+streetsSwitch+".checked")
		if foreign := evaluate[[]string](p, foreignRequests); len(foreign) > 0 {
			t.Errorf("%s requested %q", url, foreign)
		}
	}
	toggle := func() {
		t.Helper()
		p.tabUntil("the switch", "document.activeElement === "+streetsSwitch)
		p.do(chromedp.KeyEvent(" "))
	}
	expectOff(portal)
	evaluate[any](p, "localStorage.setItem('streets', 'http://127.0.0.1:1')") // consent to another server
	expectOff(console)
	if n := requests.Load(); n > 0 {
		t.Fatalf("%d tiles were requested before the switch was used", n)
	}

	toggle()
	p.await("the tiles in the console", redGround)
	p.open(portal)
	p.await("the tiles in the portal, without a click", redGround+" && "+streetsSwitch+".checked")
	p.await("the attribution", `document.querySelector('.map a[href$="/copyright"]')?.innerText === '© OpenStreetMap contributors'`)
	toggle()
	p.await("no tiles", "!"+redGround)
	expectOff(console)
}

func TestOperatorRemovesTheStreetsSwitch(t *testing.T) {
	tiles, requests := startTileServer(t)
	c := harness.Start(t, harness.Options{Nodes: 1, Adjust: func(_ *harness.Node, settings harness.Section) {
		settings["Ui"] = harness.Section{"Streets": harness.Section{"Enabled": false, "Url": tiles.URL + "/{z}/{x}/{y}.png"}}
	}})
	p := openBrowser(t)
	for _, path := range []string{"/ogc/collections/cities", "/ui/layers/development/cities"} {
		p.open(address(c.Nodes[0]) + path)
		p.await("a map without the switch", "document.querySelector('.map')?.dataset.features > 0 && !"+streetsSwitch)
		evaluate[any](p, "localStorage.setItem('streets', "+quote(tiles.URL)+")") // from the time when there was one
		got, err := harness.Get(t.Context(), address(c.Nodes[0])+path+"?f=html")
		if policy := got.Header.Get("Content-Security-Policy"); err != nil || policy == "" || strings.Contains(policy, tiles.URL) {
			t.Errorf("%s has the policy %q: %v", path, policy, err)
		}
	}
	if n := requests.Load(); n > 0 {
		t.Errorf("%d tiles were requested", n)
	}
}
