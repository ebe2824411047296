//go:build system && slow

package browser

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// A map shows land, a scale and coordinates. It goes to a layer on both sides of 180 degrees, and there is none for
// features without places.
func TestMapsShowWhereThingsAre(t *testing.T) {
	c := harness.Start(t, harness.Options{Nodes: 1})
	for name, features := range map[string]string{
		"fiji.geojson": `{"type":"Feature","id":1,"properties":{"name":"West","population":93970},"geometry":{"type":"Point","coordinates":[177.4,-19.5]}},
			{"type":"Feature","id":2,"properties":{"name":"East","population":9000},"geometry":{"type":"Point","coordinates":[-178.8,-16]}}`,
		"table.geojson": `{"type":"Feature","id":1,"properties":{"name":"Nowhere","population":0},"geometry":null}`,
	} {
		if err := os.WriteFile(filepath.Join(c.DataDirectory(), name), []byte(`{"type":"FeatureCollection","features":[`+features+`]}`), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	c.Repo.Write("environments/development/datasources.json", `{"datasources":[{"id":"files","type":"GeoJSON","connectionString":"cities.geojson"},
		{"id":"fiji","type":"GeoJSON","connectionString":"fiji.geojson"},{"id":"table","type":"GeoJSON","connectionString":"table.geojson"}]}`)
	c.Repo.WriteMetadata("development", harness.Layer{ID: "fiji", Title: "Islands", Source: "fiji"}, harness.Layer{ID: "table", Title: "A table", Source: "table"})
	c.AwaitServed("development", c.Repo.Commit("Add islands and a table"))
	p := openBrowser(t)
	layer := address(c.Nodes[0]) + "/ui/layers/development/"

	p.open(layer + "fiji")
	p.await("both features on a map of Fiji", "document.querySelector('#map')?.dataset.features === '2' && /^(50|100) km$/.test(document.querySelector('.map-scale').textContent)")
	p.await("land", `(() => {
		const canvas = document.querySelector('#map canvas');
		const colours = new Set();
		const pixels = canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height).data;
		for (let i = 0; i < pixels.length; i += 4) colours.add(pixels.slice(i, i + 3).join());
		return colours.has('251,250,246') || colours.has('37,49,47');
	})()`)
	evaluate[any](p, `(() => {
		const canvas = document.querySelector('#map canvas');
		const box = canvas.getBoundingClientRect();
		canvas.dispatchEvent(new PointerEvent('pointermove', { clientX: box.left + box.width / 2, clientY: box.top + box.height / 2 }));
	})()`)
	p.await("the coordinates in the middle", "/^17\\.\\d+° S, 179\\.\\d+° E$/.test(document.querySelector('.map-place').textContent)")

	p.open(layer + "table")
	p.shows("These features have no places")
	p.shows("Nowhere")
	if evaluate[bool](p, "Boolean(document.querySelector('#map canvas'))") {
		t.Error("there is a map of nothing")
	}
}

// differences is an answer with one feature for each kind of change.
const differences = `{"type":"FeatureCollection","nameColumn":"name","features":[
	{"type":"Feature","id":1,"change":"added","properties":{"name":"New well"},"geometry":{"type":"Point","coordinates":[7,47]}},
	{"type":"Feature","id":2,"change":"removed","properties":{"name":"Dry well"},"geometry":{"type":"Point","coordinates":[8,47]}},
	{"type":"Feature","id":3,"change":"moved","movement":{"distance":111319},"properties":{"name":"Old well"},"geometry":{"type":"Point","coordinates":[9,47]},
		"before":{"type":"Feature","id":3,"properties":{"name":"Old well"},"geometry":{"type":"Point","coordinates":[9,48]}}},
	{"type":"Feature","id":4,"change":"changed","columns":["depth"],"properties":{"name":"Deep well","depth":90},"geometry":{"type":"Point","coordinates":[10,47]},
		"before":{"type":"Feature","id":4,"properties":{"name":"Deep well","depth":60},"geometry":{"type":"Point","coordinates":[10,47]}}}]}`

// What a deployment changes is on one map, with numbers, and with the old and new values of each feature.
func TestDifferencesOnOneMap(t *testing.T) {
	c := startApproved(t, 1)
	c.Repo.SetTitle("production", "Wells")
	waiting(t, c)
	p := openBrowser(t)
	p.open(address(c.Nodes[0]) + "/ui/")
	p.shows("Call it Wells")
	evaluate[any](p, `(() => {
		const real = window.fetch;
		window.fetch = (url, options) => (String(url).includes('/changes/') ? Promise.resolve(new Response(`+quote(differences)+`)) : real(url, options));
	})()`)
	p.press("Call it Wells")
	for _, text := range []string{"1 added", "1 removed", "1 moved", "1 changed", "moved by 111 km"} {
		p.shows(text)
	}
	p.await("the old and the new depth", `[...document.querySelectorAll('table.changed tr')].some(e => e.innerText.endsWith('depth\t60\t90'))`)
	p.press("Deep well")
	p.await("the feature on the map", "document.querySelector('#map-changes .map-card:not([hidden])')?.textContent.includes('60 → 90')")
	p.await("a map without what was added", `(() => {
		const box = [...document.querySelectorAll('.legend label')].find(e => e.textContent.includes('added')).querySelector('input');
		if (box.checked) box.click();
		return ![...document.querySelectorAll('table.changed button')].some(e => e.textContent === 'New well');
	})()`)
}

// wells writes a file with three wells more than are given.
func wells(own string) string {
	return `{"type":"FeatureCollection","features":[` + own + `,
	{"type":"Feature","id":10,"properties":{"name":"North well","population":1},"geometry":{"type":"Point","coordinates":[7,48]}},
	{"type":"Feature","id":11,"properties":{"name":"East well","population":2},"geometry":{"type":"Point","coordinates":[8,47]}},
	{"type":"Feature","id":12,"properties":{"name":"South well","population":3},"geometry":{"type":"Point","coordinates":[7,46]}}]}`
}

// A commit brings its data. Before it is active, the plan counts its features. Of the next commit, the console shows
// exactly the features that change, with old and new values. A rollback brings the old ones back to every node.
func TestThreeFeaturesChange(t *testing.T) {
	c := startApproved(t, 3)
	const file = "environments/production/data/wells.geojson"
	c.Repo.Write("environments/production/datasources.json", `{"datasources":[{"id":"files","type":"GeoJSON","connectionString":"cities.geojson"},
		{"id":"wells","type":"GeoJSON","path":"data/wells.geojson"}]}`)
	c.Repo.WriteMetadata("production", harness.Layer{ID: "wells", Title: "Wells", Source: "wells"})
	c.Repo.Write(file, wells(`{"type":"Feature","id":1,"properties":{"name":"Old well","population":60},"geometry":{"type":"Point","coordinates":[7,47]}},
		{"type":"Feature","id":2,"properties":{"name":"Dry well","population":5},"geometry":{"type":"Point","coordinates":[7.5,47]}}`))
	first := c.Repo.Commit("Add wells")
	p := openBrowser(t)
	p.open(address(c.Nodes[0]) + "/ui/deployments/" + waiting(t, c))
	p.shows("Features: 5 added")
	c.CLI("deployment", "approve", waiting(t, c)).Expect(t, 0)
	c.AwaitServed("production", first)

	c.Repo.Write(file, wells(`{"type":"Feature","id":1,"properties":{"name":"Old well","population":90},"geometry":{"type":"Point","coordinates":[7,47]}},
		{"type":"Feature","id":3,"properties":{"name":"New well","population":5},"geometry":{"type":"Point","coordinates":[7.6,47]}}`))
	second := c.Repo.Commit("Look after the wells")
	p.open(address(c.Nodes[0]) + "/ui/deployments/" + waiting(t, c))
	p.shows("Features: 1 added, 1 removed, 1 changed")
	p.shows("Only data files change")
	p.await("exactly what changes", `[...document.querySelectorAll('table.changed tbody tr')].map((row) => [...row.cells].map((cell) => cell.textContent).join(' ')).join('; ') ===
		'removed Dry well population 5; added New well population 5; changed Old well population 60 90'`)
	p.do(chromedp.KeyEvent("n"), chromedp.KeyEvent("n"), chromedp.KeyEvent("n"))
	p.await("the third change, close up", `document.querySelector('tbody[aria-current]')?.innerText.includes('Old well') && / m$/.test(document.querySelector('#map-changes .map-scale').textContent)`)
	p.choose("Column", "population")
	p.await("only the changes of this column", "document.querySelector('#map-changes').dataset.features === '1' && document.querySelectorAll('table.changed tbody tr').length === 1")
	const threeOnTheMap = "document.querySelector('#map-changes')?.dataset.features === '3'"
	id := waiting(t, c)
	p.open(address(c.Nodes[0]) + "/ui/commits/" + second)
	p.await("the map of the commit", threeOnTheMap)
	c.CLI("deployment", "approve", waiting(t, c)).Expect(t, 0)
	c.AwaitServed("production", second)
	p.open(address(c.Nodes[0]) + "/ui/environments/production/compare")
	p.shows("Differences")
	p.shows("Features: 1 added, 1 removed, 1 changed")
	p.await("the map of the two versions", threeOnTheMap)
	p.open(address(c.Nodes[1]) + "/ui/deployments/" + id)
	p.await("the map of the completed deployment", threeOnTheMap)
	c.CLI("deployment", "rollback", "-e", "production", "--reason", "the dry well is in use").Expect(t, 0)
	for _, node := range c.Nodes {
		p.open(address(node) + "/ui/layers/production/wells")
		p.shows("Dry well")
	}
}

// road returns a line of 76 km. Its middle vertex lies north of the others by some degrees.
func road(north float64) string {
	return wells(fmt.Sprintf(`{"type":"Feature","id":1,"properties":{"name":"High Road","population":0},"geometry":{"type":"LineString",
		"coordinates":[[7,47],[7.2,47],[7.201,%f],[7.202,47],[8,47]]}}`, 47+north))
}

func TestNextZoomsToTheReshapedPart(t *testing.T) {
	c := startApproved(t, 1)
	c.Repo.Write("environments/production/datasources.json", `{"datasources":[{"id":"roads","type":"GeoJSON","path":"roads.geojson"}]}`)
	c.Repo.Write("environments/production/metadata.json", `{"services":[{"id":"gis","title":"GIS","layers":[{"id":"roads","title":"Roads","datasource":"roads"}]}]}`)
	c.Repo.Write("environments/production/roads.geojson", road(0))
	first := c.Repo.Commit("Add the roads")
	c.CLI("deployment", "approve", waiting(t, c)).Expect(t, 0)
	c.AwaitServed("production", first)
	c.Repo.Write("environments/production/roads.geojson", road(0.0005))
	c.Repo.Commit("Add a bend")

	p := openBrowser(t)
	p.open(address(c.Nodes[0]) + "/ui/deployments/" + waiting(t, c))
	p.shows("Features: 1 reshaped, of 4")
	p.await("the whole road", `/ km$/.test(document.querySelector('.map-scale')?.textContent) && /^reshaped\s+High Road/.test(document.querySelector('.changed tbody tr')?.innerText)`)
	if strings.Contains(p.text(), "moved") {
		t.Errorf("the road is called moved:\n%s", p.text())
	}
	p.tabTo("Next")
	p.do(chromedp.KeyEvent(kb.Enter))
	p.await("the bend, close up and highlighted", `(() => {
		const canvas = document.querySelector('#map-changes canvas');
		const pixels = canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height).data;
		let pink = 0;
		for (let i = 0; i < pixels.length; i += 4) pink += ['192,24,140', '255,122,212'].includes(pixels.slice(i, i + 3).join());
		return pink > 500 && /^[1-5]0 m$/.test(document.querySelector('.map-scale').textContent);
	})()`)
}

func TestChangedPartsOfAGeometry(t *testing.T) {
	c := harness.Start(t, harness.Options{Nodes: 1})
	p := openBrowser(t)
	p.open(address(c.Nodes[0]) + "/ogc/conformance")
	evaluate[any](p, "void import('/ui/static/reshape.js').then((module) => Object.assign(window, module))")
	p.await("the module", "window.changedParts")
	const square = "[[0,0],[4,0],[4,4],[0,4],[0,0]]"
	for name, test := range map[string]struct{ after, want string }{
		"reversed, from another corner": {"[[[4,4],[4,0],[0,0],[0,4],[4,4]]]", "[[],[]]"},
		"rounded":                       {"[[[0,0],[4.000000002,0],[4,4],[0,4],[0,0]]]", "[[],[]]"},
		"one corner":                    {"[[[0,0],[4,0],[5,5],[0,4],[0,0]]]", "[[[[4,0],[4,4],[0,4]]],[[[4,0],[5,5],[0,4]]]]"},
		"a new hole":                    {"[" + square + ",[[1,1],[2,1],[1,2],[1,1]]]", "[[],[[[1,1],[2,1],[1,2],[1,1]]]]"},
	} {
		got := evaluate[string](p, fmt.Sprintf(`(() => {
			const { removed, added } = changedParts([{ rings: [%s] }], [{ rings: %s }]);
			return JSON.stringify([removed, added].map((parts) => parts.map(({ rings }) => rings[0])));
		})()`, square, test.after))
		if got != test.want {
			t.Errorf("%s: removed and added are %s, want %s", name, got, test.want)
		}
	}
}

// The evidence can be shown from plain data, on a page that loads nothing.
func TestEvidenceNeedsNoRequest(t *testing.T) {
	c := harness.Start(t, harness.Options{Nodes: 1})
	p := openBrowser(t)
	p.open(address(c.Nodes[0]) + "/ogc/conformance")
	evaluate[any](p, `void Promise.all(['dom', 'views/review', 'views/verdict', 'views/differences'].map((name) => import('/ui/static/' + name + '.js'))).then((modules) => {
		const { show, review, riskReasons, Differences } = Object.assign({}, ...modules);
		window.requested = [];
		window.fetch = (url) => { requested.push(String(url)); return new Promise(() => {}); };
		const redraw = () => {
			const reasons = riskReasons({ risk: 'RISK_LEVEL_HIGH', reasons: [{ code: 'outliers', risk: 'RISK_LEVEL_HIGH', message: 'a well is far away' }] });
			show(document.querySelector('main'), review({ reasons, map: differences.draw() }));
			differences.open();
		};
		const changes = { ...`+differences+`, columns: { depth: 1 } };
		const differences = new Differences({ changes, layer: { features: changes.features.map(({ geometry }) => ({ geometry })) }, redraw, background: { outlines: { unit: 1, coast: [], border: [] } } });
		redraw();
	})`)
	p.shows("a well is far away")
	p.await("four features", "document.querySelector('#map-changes').dataset.features === '4' && document.querySelectorAll('.changed tbody tr').length === 4")
	p.choose("Column", "depth")
	p.await("one feature", "document.querySelector('#map-changes').dataset.features === '1'")
	if requested := evaluate[[]string](p, "requested"); len(requested) > 0 {
		t.Errorf("the page requested %q", requested)
	}
	if evaluate[bool](p, `performance.getEntriesByType('resource').some((r) => /\/(api|live)\.js$/.test(r.name))`) {
		t.Error("the evidence imports the modules that talk to a cluster")
	}
}
