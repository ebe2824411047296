//go:build system

package browser

import (
	"fmt"
	"image"
	"image/color"
	"image/png"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// The list loads the map of a layer only when it is in view, and its filter finds layers that are on no page yet.
func TestListOfLayers(t *testing.T) {
	c := harness.Start(t, harness.Options{Nodes: 1})
	var layers []harness.Layer
	for i := range 100 {
		layers = append(layers, harness.Layer{ID: fmt.Sprint("layer", i), Title: fmt.Sprintf("District %03d", i), Source: "files"})
	}
	c.Repo.WriteMetadata("development", layers...)
	c.AwaitServed("development", c.Repo.Commit("Add districts"))
	p := openBrowser(t)
	p.open(address(c.Nodes[0]) + "/ogc/collections")
	const last = "[...document.querySelectorAll('canvas')].at(-1)"
	p.await("the first maps", "[...document.querySelectorAll('canvas')].slice(0, 8).every((canvas) => canvas.dataset.features > 0)")
	if evaluate[bool](p, "performance.getEntriesByType('resource').some((r) => r.name.includes("+last+".parentNode.dataset.layer + '/'))") {
		t.Error("a layer that is not in view was loaded")
	}
	evaluate[any](p, last+".scrollIntoView()")
	p.await("the last map", last+".dataset.features > 0")

	evaluate[any](p, `(() => {
		const box = document.querySelector('[name=q]');
		box.value = 'district 099';
		box.dispatchEvent(new Event('input', { bubbles: true }));
	})()`)
	p.await("one layer with its map", "document.querySelectorAll('a.card').length === 1 && "+last+".dataset.features > 0 && location.search === '?q=district+099'")
	p.shows("District 099")
}

// Tile servers such as OpenStreetMap's require a Referer. It must not name the layer, which may be private.
func TestBaseMapGetsOnlyTheOrigin(t *testing.T) {
	var referer atomic.Value
	tiles := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		referer.Store(r.Referer())
		_ = png.Encode(w, image.NewPaletted(image.Rect(0, 0, 256, 256), color.Palette{color.White}))
	}))
	defer tiles.Close()
	c := harness.Start(t, harness.Options{Nodes: 1, Adjust: func(_ *harness.Node, settings harness.Section) {
		settings["Ui"] = harness.Section{"BaseMap": harness.Section{"Url": tiles.URL + "/{z}/{x}/{y}.png", "Attribution": "Mock tiles"}}
	}})
	p := openBrowser(t)
	p.open(address(c.Nodes[0]) + "/ogc/collections/cities")
	p.shows("Mock tiles")
	p.await("no switch for streets", "!"+streetsSwitch)
	harness.Eventually(t, patience, func() error {
		if got := referer.Load(); got != address(c.Nodes[0])+"/" {
			return fmt.Errorf("the tile server got the Referer %q", got)
		}
		return nil
	})
}

func TestPortalHasAColumnTableAndPageSizes(t *testing.T) {
	c := startApproved(t, 1)
	commit := commitHydrants(c, hydrants(0, "500"))
	c.CLI("deployment", "approve", waiting(t, c)).Expect(t, 0)
	c.AwaitServed("production", commit)
	p := openBrowser(t)
	p.open(address(c.Nodes[0]) + "/ogc/collections/hydrants")
	p.await("a row for each column", `[...document.querySelectorAll('.columns tr')].some((row) => /^flow\s+integer$/.test(row.innerText))`)

	p.open(address(c.Nodes[0]) + "/ogc/collections/hydrants/items?sortby=-name&flow=500")
	p.press("Next")
	p.await("the second page", "document.querySelector('[rel=prev]')")
	p.tabTo("50")
	p.do(chromedp.KeyEvent(kb.Enter))
	p.await("the first fifty rows, in the same order and with the same filter", `document.querySelectorAll('tbody tr').length === 50
		&& document.querySelector('tbody tr').innerText.includes('Hydrant 99') && document.querySelector('.chips').innerText.includes('flow = 500')
		&& document.querySelector('.page-sizes [aria-current]').innerText === '50'`)
}
