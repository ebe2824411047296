//go:build system && slow

package browser

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

// commitLayers commits a layer for each CSV file, and returns the commit. members has extra JSON members, by layer id.
func commitLayers(c *harness.Cluster, files, members map[string]string) string {
	var sources, layers []string
	for _, id := range []string{"benches", "fountains", "trees", "wells"} {
		if files[id] == "" {
			continue
		}
		c.Repo.Write("environments/production/"+id+".csv", files[id])
		sources = append(sources, fmt.Sprintf(`{"id":%q,"type":"CSV","path":"%[1]s.csv"}`, id))
		layers = append(layers, fmt.Sprintf(`{"id":%q,"title":%[1]q,"datasource":%[1]q%s}`, id, members[id]))
	}
	c.Repo.Write("environments/production/datasources.json", `{"datasources":[`+strings.Join(sources, ",")+`]}`)
	c.Repo.Write("environments/production/metadata.json", `{"services":[{"id":"gis","title":"GIS","layers":[`+strings.Join(layers, ",")+`]}]}`)
	return c.Repo.Commit("Export the layers")
}

func approveWaiting(t *testing.T, c *harness.Cluster, commit string) {
	t.Helper()
	c.CLI("deployment", "approve", waiting(t, c)).Expect(t, 0)
	c.AwaitServed("production", commit)
}

// The page opens on the riskiest layer, and the keyboard alone leads through all others to the decision.
func TestReviewStepsThroughLayersByRisk(t *testing.T) {
	c := startApproved(t, 1)
	export := func(name string) string { return strings.ReplaceAll(hydrants(0, "500"), "Hydrant", name) }
	files := map[string]string{"benches": export("Bench"), "trees": export("Tree"), "wells": export("Well")}
	approveWaiting(t, c, commitLayers(c, files, nil))
	files["benches"] = strings.Replace(files["benches"], "Bench 7,", "Renamed bench,", 1)
	files["wells"] = strings.Replace(files["wells"], "Well 0,500,47.0000,7.0000", "Well 0,500,0,0", 1)
	files["fountains"] = export("Fountain")
	commitLayers(c, files, nil)

	p := openBrowser(t)
	for _, width := range []int64{390, 1400} {
		p.do(chromedp.EmulateViewport(width, 700))
		p.open(address(c.Nodes[0]) + "/ui/deployments/" + waiting(t, c))
		p.await("the layers by risk", `[...document.querySelectorAll('.layer-list button')].map((b) => b.textContent).join() ===
			'wells High risk,fountains new Medium risk,benches'`)
		p.await("the broken well", "document.querySelector('.changed')?.innerText.includes('Well 0')")
		for _, top := range []string{"0", "document.body.scrollHeight"} {
			p.await("the decision in view", `(() => {
				scrollTo(0, `+top+`);
				const { x, y, width, height } = document.querySelector('[data-key=Approve]').getBoundingClientRect();
				return document.elementFromPoint(x + width / 2, y + height / 2)?.textContent === 'Approve';
			})()`)
		}
	}

	p.enter("Next")
	p.shows("1 of 1, then the next layer")
	p.do(chromedp.KeyEvent(kb.Enter))
	p.shows("The public gains 5 columns")
	p.await("the focus on Next", "document.activeElement.textContent === 'Next'")
	p.do(chromedp.KeyEvent(kb.Enter))
	p.shows("Renamed bench")
	p.do(chromedp.KeyEvent("p"))
	p.shows("The public gains 5 columns")

	p.tabUntil("the unchanged layers", "document.activeElement.matches('.layer-list select')")
	p.do(chromedp.KeyEvent(kb.ArrowDown))
	p.shows("No feature of this layer changes.")
	p.enter("wells High risk")
	p.await("the first layer again", openLayer+".startsWith('wells') && document.querySelector('.layer-list select').selectedIndex === 0")

	p.enter("Reject")
	p.fill("Reason", "a well is at sea")
	p.press("Reject")
	p.shows("This deployment was rejected.")
	p.await("a rejection, and no failure", `document.querySelector('.heading').innerText.includes('Rejected')
		&& !document.querySelector('main .tone-bad:not(.sign), .decision-bar')`)
	p.press("production")
	p.shows("was rejected by anonymous: a well is at sea (")
	p.await("each deployment once", `document.querySelector('[data-key="Not served"] tbody')?.rows.length === 1
		&& document.querySelectorAll('.timeline li').length === 2`)
}

func TestReviewShowsPublishedColumnsAndRevealedRows(t *testing.T) {
	c := startApproved(t, 1)
	rows := "name,remarks,status,lat,lon\n"
	for n := range 50 {
		rows += fmt.Sprintf("Well %d,,open,47.%02[1]d,7\n", n)
	}
	rows += "Last well,<b>Key</b>: 044 555 01 00,open,47.5,7\nPrivate well,owner@example.org,closed,47.2,7.1\n"
	files := map[string]string{"wells": rows}
	const (
		name    = `,"properties":[{"name":"name","type":"string"}`
		remarks = `,{"name":"remarks","type":"string"}`
	)
	const open = `,"filter":"status = 'open'"`
	approveWaiting(t, c, commitLayers(c, files, map[string]string{"wells": name + "]" + open}))

	commit := commitLayers(c, files, map[string]string{"wells": name + remarks + "]" + open})
	p := openBrowser(t)
	p.open(address(c.Nodes[0]) + "/ui/deployments/" + waiting(t, c))
	p.shows("Phone numbers seem to be in remarks.")
	p.await("the one value", `/^remarks\s+1 of 51\s+1\s+1 row with a phone number\s+<b>Key<.b>: 044 555 01 00$/.test(document.querySelector('.published tbody').innerText.trim())`)
	p.shows("No feature is added, removed, moved or edited.")
	findsEmail := regexp.MustCompile(`(?i)email addresses seem|with an email`)
	if text := p.text(); strings.Contains(text, "example.org") || findsEmail.MatchString(text) {
		t.Errorf("the page shows the hidden row, or counts its email address:\n%s", text)
	}
	for _, scheme := range []string{"light", "dark"} {
		evaluate[any](p, "document.documentElement.style.colorScheme = "+quote(scheme))
		if faint := evaluate[[]string](p, faintText); len(faint) > 0 {
			t.Errorf("%s: too little contrast: %q", scheme, faint)
		}
	}
	approveWaiting(t, c, commit)

	commitLayers(c, files, map[string]string{"wells": name + remarks + "]"})
	p.open(address(c.Nodes[0]) + "/ui/deployments/" + waiting(t, c))
	p.await("the revealed row on the map and in the table", `document.querySelector('#map-changes')?.dataset.features === '1'
		&& /Private well\s+remarks owner@example.org/.test(document.querySelector('.changed').innerText)`)
	p.shows("Email addresses seem to be in remarks.")
}

// A commit publishes a column and more rows of a live table and of a captured one.
func TestValuesOfTablesAreReadOnRequest(t *testing.T) {
	server := postgres.ForTest(t)
	const owners = `ALTER TABLE wells ADD owner text; UPDATE wells SET owner = 'dry@example.org' WHERE id = 1;
		ALTER TABLE wells_next ADD owner text; UPDATE wells_next SET owner = 'new@example.org' WHERE id = 5;`
	if err := server.Run(t.Context(), "postgres", wellTables+owners); err != nil {
		t.Fatal(err)
	}
	c := startApproved(t, 1)
	deploy := func(members string) string {
		c.Repo.Write("environments/production/datasources.json", fmt.Sprintf(`{"datasources":[{"id":"live","type":"PostgreSQL","connectionString":%q},
			{"id":"captured","type":"PostgreSQL","connectionString":%[1]q,"capture":{}}]}`, server.Net(postgres.Admin, postgres.AdminPassword, "postgres")))
		const layer = `{"id":%q,"title":%[1]q,"datasource":%[1]q,"table":%q,"geometryColumn":"geom","geometryType":"Point","srid":4326,%s}`
		layers := fmt.Sprintf(layer, "live", "wells", members) + "," + fmt.Sprintf(layer, "captured", "wells_next", members)
		c.Repo.Write("environments/production/metadata.json", `{"services":[{"id":"gis","title":"GIS","layers":[`+layers+`]}]}`)
		return c.Repo.Commit("Publish the wells")
	}
	approveWaiting(t, c, deploy(`"filter":"population > 5","properties":[{"name":"name","type":"string"}]`))
	deploy(`"properties":[{"name":"name","type":"string"},{"name":"owner","type":"string"}]`)

	p := openBrowser(t)
	for layer, revealed := range map[string]string{"live": "Dry well owner dry@example.org", "captured": "New well owner new@example.org"} {
		p.open(address(c.Nodes[0]) + "/ui/deployments/" + waiting(t, c) + "?layer=" + layer)
		p.shows("this node reads all rows of the layer from")
		if evaluate[bool](p, "performance.getEntriesByType('resource').some((r) => r.name.includes('read=true'))") {
			t.Errorf("%s was read before anybody asked for it", layer)
		}
		evaluate[any](p, `(() => {
			const real = fetch;
			window.fetch = (url, options) => {
				if (!url.includes('read=true')) return real(url, options);
				window.fetch = real;
				return Promise.reject(new Error('The connection is lost.'));
			};
		})()`)
		p.enter("Show the values")
		p.shows("What this layer newly shows is not known. The connection is lost.")
		p.enter("Try again")
		p.await("the owner", `/^owner\s+1 of 4\s+1\s+1 row with an email address/.test(document.querySelector('.published tbody')?.innerText)`)
		p.enter("Compare the data")
		p.await("the revealed row", `document.querySelector('#map-changes')?.dataset.features === '1'
			&& document.querySelector('.changed tbody').innerText.replace(/\s+/g, ' ').includes(`+quote(revealed)+`)`)
		p.shows("1 row with an email address")
	}
}
