//go:build system && slow

package browser

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// People colour a layer by the values of a property, and show another layer below it to see where its features are.
func TestColoursAndAnotherLayer(t *testing.T) {
	c := harness.Start(t, harness.Options{Nodes: 1})
	for name, features := range map[string]string{
		"wells.geojson": `{"type":"Feature","id":1,"properties":{"name":"deep","population":1},"geometry":{"type":"Point","coordinates":[7,47]}},
			{"type":"Feature","id":2,"properties":{"name":"dry","population":2},"geometry":{"type":"Point","coordinates":[9,47]}}`,
		"gauges.geojson": `{"type":"Feature","id":1,"properties":{"name":"Gauge","population":0},"geometry":{"type":"Point","coordinates":[8,47]}}`,
	} {
		if err := os.WriteFile(filepath.Join(c.DataDirectory(), name), []byte(`{"type":"FeatureCollection","features":[`+features+`]}`), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	c.Repo.Write("environments/development/datasources.json", `{"datasources":[{"id":"files","type":"GeoJSON","connectionString":"cities.geojson"},
		{"id":"wells","type":"GeoJSON","connectionString":"wells.geojson"}, {"id":"gauges","type":"GeoJSON","connectionString":"gauges.geojson"}]}`)
	c.Repo.WriteMetadata("development", harness.Layer{ID: "wells", Title: "Wells", Source: "wells"}, harness.Layer{ID: "gauges", Title: "Gauges", Source: "gauges"})
	c.AwaitServed("development", c.Repo.Commit("Add wells and gauges"))
	p := openBrowser(t)
	p.open(address(c.Nodes[0]) + "/ui/layers/development/wells")
	p.await("both wells", "document.querySelector('#map')?.dataset.features === '2'")
	near := func(colour string) string { // how many pixels have a colour, because points are a little transparent
		return `(() => {
			const canvas = document.querySelector('#map canvas');
			const pixels = canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height).data;
			const [r, g, b] = ` + colour + `;
			let found = 0;
			for (let i = 0; i < pixels.length; i += 4) found += Math.hypot(pixels[i] - r, pixels[i + 1] - g, pixels[i + 2] - b) < 8;
			return found;
		})()`
	}
	const (
		blue  = "[36, 133, 188]"
		grey  = "[143, 145, 154]"
		point = 30
	)
	blues := evaluate[int](p, near(blue))
	greys := evaluate[int](p, near(grey))
	p.choose("Colour by", "name")
	p.await("the legend", "['deep', 'dry'].every(text => document.querySelector('.legend').innerText.includes(text))")
	p.await("a well in its colour", fmt.Sprintf("%s > %d", near(blue), blues+point))
	p.choose("Show with", "gauges")
	p.await("the gauge below the wells", fmt.Sprintf("%s > %d", near(grey), greys+point))
	p.await("only the wells as features of this layer", "document.querySelector('#map').dataset.features === '2'")
}

// choose selects a value in the list with this label.
func (p *page) choose(label, value string) {
	p.t.Helper()
	p.await("the list "+label, `(() => {
		const list = [...document.querySelectorAll('label')].find(e => e.textContent.startsWith(`+quote(label)+`))?.querySelector('select');
		if (![...list?.options || []].some(o => o.value === `+quote(value)+`)) return false;
		list.value = `+quote(value)+`;
		list.dispatchEvent(new Event('change'));
		return true;
	})()`)
}

// Whoever asks for it is told of a new decision while looking at something else, and only of what is new.
func TestNotificationsOfTheBrowser(t *testing.T) {
	c := harness.Start(t, harness.Options{Nodes: 1, Environments: []string{"production"}, Policies: approved, Unready: true})
	p := openBrowser(t)
	p.open(address(c.Nodes[0]) + "/ui/")
	p.shows("Awaiting approval")
	// The test cannot see the system's notifications, and a browser without windows never hides a page.
	evaluate[any](p, `(() => {
		window.told = [];
		window.Notification = class {
			static permission = 'granted';
			static requestPermission = async () => 'granted';
			constructor(title, { body }) { told.push(body); }
		};
		Object.defineProperty(document, 'hidden', { get: () => true });
	})()`)
	p.press("Notify me")
	p.shows("Notifications are on")
	c.Repo.AddLayer("production", "rivers")
	p.await("one notification", "told.length > 0")
	if told := evaluate[[]string](p, "told"); len(told) != 1 || told[0] != "Add layer rivers waits for approval in production" {
		t.Errorf("told %q", told)
	}
	p.press("Notifications are on")
	p.shows("Notify me")
}
