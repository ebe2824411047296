//go:build system && slow

package browser

import (
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// showsText waits until the text of the first element with a selector matches a regular expression.
func (p *page) showsText(selector, pattern string) {
	p.t.Helper()
	p.await(pattern, fmt.Sprintf("new RegExp(%s, 's').test(document.querySelector(%s).innerText)", quote(pattern), quote(selector)))
}

func (p *page) signInAt(node, path, token string) {
	p.t.Helper()
	p.open(node + path)
	p.fill("Token", token)
	p.press("Sign in")
}

func TestOverviewShowsSyncRiskAndRecentDeployments(t *testing.T) {
	c := harness.Start(t, harness.Options{Nodes: 1, Environments: []string{"production"}, Policies: approved, PollSeconds: 3600, Unready: true})
	c.CLI("deployment", "approve", waiting(t, c)).Expect(t, 0)
	c.AwaitReady()
	const recent = `[data-key="Recent deployments"] tbody`
	p := openBrowser(t)
	p.open(address(c.Nodes[0]) + "/ui/")
	p.showsSteps(`^Repository\s+`+filepath.Base(c.Repo.Dir)+`\s`, "^production.*Healthy.*Synced")
	p.showsText(recent, `^Begin\s+Completed`)

	first := commitHydrants(c, hydrants(0, "500"))
	p.press("Sync now") // the next poll is an hour away
	p.showsSteps("^Repository.*"+first[:7], "^production.*Out of sync")
	p.showsText(recent, `^Export the hydrants\s+Awaiting approval.*Begin`)
	c.CLI("deployment", "approve", waiting(t, c)).Expect(t, 0)
	p.showsSteps("^Repository", "^production.*Synced")
	p.showsText(recent, `^Export the hydrants\s+Completed`)

	commitHydrants(c, hydrants(0.002, "500"))
	p.press("Sync now")
	const reason = "High risk.*hydrants: 150 of 150 features move, by a median of 220 m"
	p.showsText(".attention", reason)
	id := waiting(t, c)
	c.CLI("environment", "pause", "production", "--reason", "a holiday").Expect(t, 0)
	c.CLI("deployment", "approve", id)
	p.showsSteps("^Repository", "^production.*Pending.*"+reason)
	p.await("nothing from another host", foreignRequests+".length === 0")
}

func TestReviewLinksToTheHelpForItsSigns(t *testing.T) {
	c := startApproved(t, 1)
	first := commitHydrants(c, hydrants(0, "500"))
	const help = "document.querySelector('.reasons a')"
	p := openBrowser(t)
	p.open(address(c.Nodes[0]) + "/ui/deployments/" + waiting(t, c))
	p.await("reasons that are no signs, without help", "document.querySelector('.reasons') && !"+help)
	c.CLI("deployment", "approve", waiting(t, c)).Expect(t, 0)
	c.AwaitServed("production", first)

	commitHydrants(c, hydrants(0.002, "500"))
	p.open(address(c.Nodes[0]) + "/ui/deployments/" + waiting(t, c))
	p.await("the link, which sends no referrer", help+".href.endsWith('/data-checks.md#signs-of-a-broken-export') && "+help+".rel === 'noreferrer'")
	p.await("nothing from another host", foreignRequests+".length === 0")
}

func TestOverviewAndLayersFollowTheRoles(t *testing.T) {
	c := harness.Start(t, harness.Options{
		Nodes: 1, Environments: []string{"development", "staging"}, Idle: true,
		Adjust: func(_ *harness.Node, settings harness.Section) {
			settings["Auth"] = harness.Section{"AdminToken": proxyToken}
		},
	})
	c.Repo.Write("environments/staging/hydrants.csv", hydrants(0, "500"))
	c.Repo.Write("environments/staging/datasources.json", `{"datasources":[{"id":"csv","type":"CSV","path":"hydrants.csv"}]}`)
	c.Repo.Write("environments/staging/metadata.json", `{"services":[{"id":"gis","title":"GIS","layers":[
		{"id":"hydrants","title":"Hydrants","datasource":"csv","access":"private"}]}]}`)
	c.Repo.Commit("Keep the hydrants private")
	c.Nodes[0].Start()
	c.Nodes[0].AwaitReady()
	node := address(c.Nodes[0])
	token := func(arguments ...string) string {
		made := c.As(harness.Credentials{Token: proxyToken}, append([]string{"token", "create"}, arguments...)...)
		return strings.TrimSpace(made.Expect(t, 0).Out)
	}

	insider := openBrowser(t)
	insider.signInAt(node, "/ui/", token("--role", "deployer@development", "--role", "viewer@staging"))
	insider.showsText(".card[data-key=development]", "Synced.*Sync now")
	insider.showsText(".card[data-key=staging]", "Synced(?!.*Sync now)")
	insider.press("Layers")
	insider.showsText(".card[data-key=hydrants]", `Hydrants\s+Private.*150 features`)
	insider.await("the private layer's map", "document.querySelector('[data-key=hydrants] canvas').dataset.features > 0")

	outsider := openBrowser(t)
	outsider.signInAt(node, "/ui/", token("--role", "viewer@development"))
	outsider.showsText(`[data-key="Recent deployments"]`, "^(?!.*staging).*development")
	outsider.press("Layers")
	outsider.showsText("main", "^(?!.*Hydrants).*World Cities")

	for _, requested := range evaluate[[]string](insider, "performance.getEntriesByType('resource').map((r) => r.name).filter((name) => name.includes('/hydrants'))") {
		if got, err := harness.Get(t.Context(), requested); err != nil || got.Code < 400 {
			t.Errorf("a stranger gets %d from %s: %v", got.Code, requested, err)
		}
	}
}

func TestOverviewHidesTheRepositorysCredentials(t *testing.T) {
	const token = "correct-horse" // the settings refuse a password in the URL, but a token can be its user name
	refusing := fmt.Sprint("127.0.0.1:", harness.TakePorts(t).HTTP())
	c := harness.Start(t, harness.Options{Nodes: 1, Unready: true, RepositoryOf: func(string) string {
		return (&url.URL{Scheme: "https", User: url.User(token), Host: refusing, Path: "/city/maps.git"}).String()
	}})
	c.Leader()
	p := openBrowser(t)
	p.open(address(c.Nodes[0]) + "/ui/")
	p.showsSteps(`^Repository\s+Unreadable\s+` + refusing + "/city/maps")
	if html := evaluate[string](p, "document.documentElement.outerHTML"); strings.Contains(html, token) {
		t.Errorf("the page has the token:\n%s", html)
	}
}

func TestLayerCardsShowMapSizeHealthAndLastChange(t *testing.T) {
	c := startApproved(t, 1)
	onNode := filepath.Join(c.DataDirectory(), "wells.geojson")
	const well = `{"type":"FeatureCollection","features":[{"type":"Feature","id":1,"properties":{},"geometry":{"type":"Point","coordinates":[7,47]}}]}`
	if err := os.WriteFile(onNode, []byte(well), 0o600); err != nil {
		t.Fatal(err)
	}
	layers := []string{`{"id":"wells","title":"Wells","datasource":"wells","geometryType":"Point","srid":4326}`}
	for i := range 210 { // more than one response has
		layers = append(layers, fmt.Sprintf(`{"id":"district%d","title":"District %[1]d","datasource":"csv"}`, i))
	}
	c.Repo.Write("environments/production/metadata.json", `{"services":[{"id":"gis","title":"GIS","layers":[`+strings.Join(layers, ",")+`]}]}`)
	c.Repo.Write("environments/production/datasources.json", `{"datasources":[{"id":"csv","type":"CSV","path":"hydrants.csv"},
		{"id":"wells","type":"GeoJSON","connectionString":"wells.geojson"}]}`)
	c.Repo.Write("environments/production/hydrants.csv", hydrants(0, "500"))
	c.Repo.Commit("Add districts")
	c.CLI("deployment", "approve", waiting(t, c)).Expect(t, 0)

	p := openBrowser(t)
	p.open(address(c.Nodes[0]) + "/ui/layers")
	const (
		first = ".card[data-key=district0]"
		last  = ".card[data-key=district209]"
	)
	drawn := func(card string, features int) {
		t.Helper()
		p.await("the map of "+card, fmt.Sprintf("document.querySelector('%s canvas').dataset.features === '%d'", card, features))
	}
	p.showsText(first, "Healthy.*150 features.*Changed (just now|.* ago)")
	p.showsText(".card[data-key=wells]", `Healthy.*1 feature\s.*Live data`)
	drawn(first, 150)
	if evaluate[bool](p, "performance.getEntriesByType('resource').some((r) => r.name.includes('/district150'))") {
		t.Error("a layer that is not in view was loaded")
	}

	if err := os.WriteFile(onNode, []byte("{"), 0o600); err != nil {
		t.Fatal(err)
	}
	p.showsText(".card[data-key=wells]", "Degraded")
	p.showsText(first, "Healthy")

	p.press("Show more of 211 layers")
	p.await("the last card", "(document.querySelector('"+last+"').scrollIntoView(), true)")
	drawn(last, 150)
	changedAt := "document.querySelector('" + last + " time').dateTime"
	before := evaluate[string](p, changedAt)
	c.Repo.Write("environments/production/hydrants.csv", hydrants(0, "500")+"g-150,Hydrant 150,500,47.105,7.005\n")
	c.Repo.Commit("Add a hydrant")
	c.CLI("deployment", "approve", waiting(t, c)).Expect(t, 0)
	p.showsText(last, "151 features")
	drawn(last, 151)
	p.await("a later change", "new Date("+changedAt+") > new Date("+quote(before)+")")
	p.await("nothing from another host", foreignRequests+".length === 0")
}

// As many unplanned changes would raise the warning leader_unstable.
func TestPlannedLeaderChangesNeedNoAttention(t *testing.T) {
	c := harness.Start(t, harness.Options{})
	for range 11 {
		c.AwaitHealthy()
		c.TransferLeader(c.Others(c.Leader())[0])
	}
	expectCalm := func(after string) {
		t.Helper()
		c.AwaitHealthy()
		if status := c.CLI("status", "-o", "json").Out; !strings.Contains(status, "development") || strings.Contains(status, "leader_unstable") {
			t.Errorf("after %s: %s", after, status)
		}
	}
	expectCalm("transfers")
	leader := c.Leader()
	for _, node := range append(c.Others(leader), leader) { // every node forgets the transfers
		node.Stop()
		node.Start()
		c.AwaitHealthy()
	}
	expectCalm("a rolling restart")
	p := openBrowser(t)
	p.open(address(c.Nodes[0]) + "/ui/")
	p.await("healthy nodes, and no warning", "document.querySelectorAll('.nodes .tone-good').length === 3 && !document.querySelector('.attention')")
}
