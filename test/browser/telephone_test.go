//go:build system && slow

package browser

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// On a telephone nothing is wider than the screen, whatever the names and however many columns there are. One finger
// scrolls past a map.
func TestPagesFitOnATelephone(t *testing.T) {
	c := startApproved(t, 1)
	properties := make([]string, 50)
	for i := range properties {
		properties[i] = fmt.Sprintf(`"attribute_with_a_long_name_%02d":"a value that somebody typed into a form %d"`, i, i)
	}
	wide := `{"type":"FeatureCollection","features":[{"type":"Feature","id":1,"properties":{` + strings.Join(properties, ",") + `},"geometry":{"type":"Point","coordinates":[7,47]}}]}`
	if err := os.WriteFile(filepath.Join(c.DataDirectory(), "wide.geojson"), []byte(wide), 0o600); err != nil {
		t.Fatal(err)
	}
	c.Repo.Write("environments/production/datasources.json", `{"datasources":[{"id":"files","type":"GeoJSON","connectionString":"cities.geojson"},{"id":"wide","type":"GeoJSON","connectionString":"wide.geojson"}]}`)
	long := "Land use and planned zones of the regional development plan for the years until 2035, with all amendments"
	c.Repo.Write("environments/production/metadata.json", `{"services":[{"id":"gis","title":"GIS","layers":[
		{"id":"zones","title":"`+long+`","datasource":"wide","geometryType":"Point","srid":4326},
		{"id":"plots","title":"`+long+`, in one list","datasource":"wide","geometryType":"Point","srid":4326},{"id":"cities","title":"World Cities","datasource":"files","geometryType":"Point","srid":4326}]}]}`)
	commit := c.Repo.Commit("Publish_what_the_office_for_regional_planning_and_development_delivered_in_its_last_release")
	id := waiting(t, c)

	p := openBrowser(t)
	p.do(chromedp.EmulateViewport(360, 780))
	fits := func(path, whole string) {
		t.Helper()
		p.open(address(c.Nodes[0]) + path)
		p.shows(whole)
		if wide := evaluate[int](p, "document.documentElement.scrollWidth"); wide > 360 {
			t.Errorf("%s is %d pixels wide", path, wide)
		}
	}
	fits("/ui/", "approvals given")
	fits("/ui/commits/"+commit, "Approve in 1 environment")
	fits("/ui/deployments/"+id, "The whole layer, now and after")
	p.await("a map that lets one finger scroll", "getComputedStyle(document.querySelector('#map-changes canvas')).touchAction === 'pan-x pan-y'")
	p.press("Approve")
	p.press("Approve anyway")
	p.shows("This is what production serves.")
	fits("/ui/layers/production/zones", "Show all 50 columns")
	fits("/ui/layers/production/zones", "Show with")
	fits("/ogc/collections/zones/items", "Download as GeoJSON")
	p.await("labels within their rows", `[...document.querySelectorAll('td:not(:empty)')].every((cell) => {
		cell.textContent = '1';
		return parseFloat(getComputedStyle(cell, '::before').height) <= cell.offsetHeight;
	})`)
	for path, whole := range map[string]string{
		"/ui/deployments": "Publish_what", "/ui/environments/production": "Served", "/ui/environments/production/compare": "Differences",
		"/ui/layers": "Land use", "/ui/cluster": "Applied index", "/ui/audit": "Reason",
	} {
		fits(path, whole)
	}
	p.open(address(c.Nodes[0]) + "/ui/environments/production")
	p.press("Roll back")
	p.await("the whole dialog, with its last button", `(() => {
		const [dialog, button] = ['dialog', 'dialog .primary'].map((e) => document.querySelector(e)?.getBoundingClientRect());
		return button && button.right < dialog.right && dialog.right <= 360;
	})()`)
}

// A list with its filters has an address that shows others the same, and a key jumps to any layer.
func TestFindAndShare(t *testing.T) {
	open := harness.Section{"RequiresApproval": false, "MinimumRiskLevelForApproval": "High"}
	c := harness.Start(t, harness.Options{
		Nodes: 1, Environments: []string{"production", "staging"}, Policies: map[string]harness.Section{"production": open, "staging": open},
	})
	c.AwaitServed("production", c.Repo.AddLayer("production", "rivers"))
	c.AwaitServed("staging", c.Repo.AddLayer("staging", "lakes"))
	p := openBrowser(t)
	p.open(address(c.Nodes[0]) + "/ui/deployments?environment=staging")
	p.shows("Add layer lakes")
	if strings.Contains(p.text(), "Add layer rivers") {
		t.Error("the filter in the address has no effect")
	}
	p.await("another choice", `(() => {
		const list = [...document.querySelectorAll('label')].find(e => e.textContent.startsWith('Environment')).querySelector('select');
		list.value = 'production';
		list.dispatchEvent(new Event('change'));
		return location.search === '?environment=production';
	})()`)
	p.shows("Add layer rivers")
	// A keyboard sends no character if the page handles the key. KeyEvent would send it nevertheless.
	p.await("a page that handles the key", "!document.body.dispatchEvent(new KeyboardEvent('keydown', {key: '/', bubbles: true, cancelable: true}))")
	p.await("a field for a name", "document.activeElement?.closest('dialog')")
	// The answers are slow, and "r" alone also finds World Cities: Enter waits for the answer to the whole name.
	p.await("slow answers", `(() => {
		const ask = window.fetch;
		window.fetch = async (...all) => { await new Promise(then => setTimeout(then, 300)); return ask(...all); };
		return true;
	})()`)
	p.do(chromedp.KeyEvent("r"))
	p.await("a layer with an r", "document.querySelector('.found').innerText.includes('World Cities')")
	p.do(chromedp.KeyEvent("ivers\r"))
	p.await("its page", "location.pathname === '/ui/layers/production/rivers'")
}
