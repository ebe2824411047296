//go:build system && slow

package browser

import (
	"bytes"
	"fmt"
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

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// awaitTiles waits until a map shows the red tiles of startTileServer, or no longer does. It looks at screenshots, because
// scripts cannot read a canvas that has images of another origin.
func (p *page) awaitTiles(want bool) {
	p.t.Helper()
	p.await("a map", "document.querySelector('.map canvas')")
	harness.Eventually(p.t, patience, func() error {
		middle := evaluate[[2]int](p, `(() => {
			const box = document.querySelector('.map canvas').getBoundingClientRect();
			return [box.x + box.width / 2, box.y + box.height / 2].map(Math.round);
		})()`)
		shot, err := chromedp.Run(p.ctx, chromedp.CaptureScreenshot())
		if err != nil {
			return err
		}
		screen, err := png.Decode(bytes.NewReader(shot))
		if err != nil {
			return err
		}
		pixel := screen.At(middle[0], middle[1])
		if r, g, _, _ := pixel.RGBA(); (r > 2*g) != want {
			return fmt.Errorf("the middle of the map is %v", pixel)
		}
		return nil
	})
}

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
	p.awaitTiles(true)
	p.open(portal)
	p.awaitTiles(true) // without a click
	p.await("a switch that is on", streetsSwitch+".checked")
	p.await("the attribution", `document.querySelector('.map a[href$="/copyright"]')?.innerText === '© OpenStreetMap contributors'`)
	toggle()
	p.awaitTiles(false)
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
