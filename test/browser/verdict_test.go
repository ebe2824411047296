//go:build system && slow

package browser

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// An approver sees why a change is risky, and its map, before reaching the buttons, on any screen.
func TestEvidenceComesFirst(t *testing.T) {
	c := startApproved(t, 1)
	first := commitHydrants(c, hydrants(0, "500"))
	c.CLI("deployment", "approve", waiting(t, c)).Expect(t, 0)
	c.AwaitServed("production", first)
	commitHydrants(c, hydrants(0.002, "750"))

	p := openBrowser(t)
	for _, width := range []int64{390, 1400} {
		p.do(chromedp.EmulateViewport(width, 844))
		p.open(address(c.Nodes[0]) + "/ui/deployments/" + waiting(t, c))
		p.await("the reason and the whole map on the first screen, and the button after them", `(() => {
			const [reasons, map, approve] = ['.review-reasons', '#map-changes[data-features]', '[data-key=Approve]'].map((e) => document.querySelector(e));
			return approve && map && reasons.innerText.includes('150 of 150 features move, by a median of 220 m (most-moved)')
				&& [reasons, map].every((e) => e.getBoundingClientRect().bottom <= innerHeight && e.compareDocumentPosition(approve) & Node.DOCUMENT_POSITION_FOLLOWING)
				&& !approve.matches('.primary');
		})()`)
		if n := strings.Count(p.text(), "150 moved (median 220 m), of 150"); n != 1 {
			t.Errorf("at %d pixels, the summary appears %d times", width, n)
		}
	}
	p.shows("Dashed: old place")
	p.press("Hydrant 0")
	p.await("a popup with the move and the changed value only", `(() => {
		const text = document.querySelector('#map-changes .map-card:not([hidden])')?.innerText ?? '';
		return text.includes('Moved by 223 m') && text.includes('500 → 750') && !text.includes('g-0');
	})()`)
	if strings.Contains(p.text(), "Cancel deployment") {
		t.Error("an approver is offered both Reject and Cancel")
	}
	p.press("Reject")
	p.shows("Nothing changes in production. The layers that this changes are put on hold")

	failed := commitHydrants(c, hydrants(0, "0"))
	var id string
	harness.Eventually(t, harness.DeployWithin, func() error {
		e, err := c.Environment("production")
		if d := e.GetCurrentDeployment(); err != nil || d.GetCommit() != failed || d.GetReasonCode() != "check_failed" {
			return fmt.Errorf("the newest deployment is %v: %w", d, err)
		}
		id = e.GetCurrentDeployment().GetId()
		return nil
	})
	p.open(address(c.Nodes[0]) + "/ui/deployments/" + id)
	p.shows("fails in 1 of 150 rows: line 2 of environments/production/hydrants.csv")
}

func TestReasonLeadsToItsRows(t *testing.T) {
	const unlocated = "g-150,Unlocated,500,,\n"
	c := startApproved(t, 1)
	first := commitHydrants(c, hydrants(0, "500")+unlocated)
	c.CLI("deployment", "approve", waiting(t, c)).Expect(t, 0)
	c.AwaitServed("production", first)
	commitHydrants(c, hydrants(0, "750")+"g-151,Short,500,47.05\ng-152,Swapped,500,7.05,47.05\n"+unlocated)

	p := openBrowser(t)
	p.open(address(c.Nodes[0]) + "/ui/deployments/" + waiting(t, c))
	p.shows("2 warnings")
	p.shows("1 existing warning")
	for line, name := range map[int]string{152: "Short", 153: "Swapped"} {
		p.press(fmt.Sprintf("line %d of hydrants.csv", line))
		p.await("only the row "+name+", on the screen", fmt.Sprintf(`(() => {
			const rows = document.querySelectorAll('table.changed tbody tr');
			return rows.length === 1 && rows[0].innerText.includes(%q) && rows[0].innerText.includes('line %d')
				&& rows[0].getBoundingClientRect().top < innerHeight;
		})()`, name, line))
	}
	p.press("Show all changes")
	p.shows("500\t750")
}

// A High plan is published only after a confirmation that repeats its reasons, from whichever page. The page that results
// offers the way back. All of it works with the keyboard.
func TestHighRiskTakesAConfirmation(t *testing.T) {
	c := startApproved(t, 1)
	first := commitHydrants(c, hydrants(0, "500"))
	c.CLI("deployment", "approve", waiting(t, c), "--approver", "ken").Expect(t, 0)
	c.AwaitServed("production", first)
	shifted := commitHydrants(c, hydrants(0.002, "500"))
	id := waiting(t, c)

	p := openBrowser(t)
	const confirmation = `document.querySelector('dialog')?.innerText.includes('150 of 150 features move, by a median of 220 m')`
	for _, page := range []struct{ path, button string }{{"commits/" + shifted, "Approve in 1 environment"}, {"deployments/" + id, "Approve"}} {
		p.open(address(c.Nodes[0]) + "/ui/" + page.path)
		p.shows("Hydrant 0")
		p.tabTo(page.button)
		p.do(chromedp.KeyEvent(kb.Enter))
		p.await("the reason in a confirmation", confirmation)
		p.do(chromedp.KeyEvent(kb.Enter)) // a repeated key goes back
		p.await("no dialog", "!document.querySelector('dialog')")
		if evaluate[bool](p, "Boolean(document.querySelector('button[aria-busy], .message'))") || waiting(t, c) != id {
			t.Fatalf("%s approved without the confirmation", page.path)
		}
	}
	p.fill("Your name", "grace")
	p.press("Approve")
	p.tabTo("Approve anyway")
	p.do(chromedp.KeyEvent(kb.Enter))
	c.AwaitServed("production", shifted)
	p.shows("This is what production serves.")

	history := p.tab()
	history.open(address(c.Nodes[0]) + "/ui/deployments")
	history.await("the risk, the approvers and what is live", `(() => {
		const [newest, earlier] = [...document.querySelectorAll('tbody tr')].map((row) => row.innerText);
		return /Live.*High risk.*grace/s.test(newest) && earlier.includes('ken') && !earlier.includes('Live');
	})()`)

	history.open(address(c.Nodes[0]) + "/ui/deployments/" + id)
	history.tabTo("Roll back")
	history.do(chromedp.KeyEvent(kb.Enter))
	history.fill("Reason", "they did not move")
	history.press("Roll back")
	c.AwaitServed("production", first)
}

// The plan's sentence stops at a hundred columns. The page lists all of them, with values.
func TestNewLayerListsEveryColumn(t *testing.T) {
	c := startApproved(t, 1)
	header := "flow,lat,lon"
	row := "1,47,7"
	for i := range 120 {
		header += fmt.Sprintf(",column_%03d", i)
		row += fmt.Sprintf(",value %d", i)
	}
	commitHydrants(c, header+"\n"+row+"\n")
	p := openBrowser(t)
	p.open(address(c.Nodes[0]) + "/ui/deployments/" + waiting(t, c))
	p.shows("This layer is removed.") // the cities, which come first
	p.press("Hydrants new Medium risk")
	p.await("every column", `[...document.querySelectorAll('.published tr')].filter((row) => /^column_\d+\s+1 of 1\s+1\s+value \d+$/.test(row.innerText)).length === 120`)
	p.await("the plan's line, uncut", "document.querySelector('.changes').innerText.includes('column_090')")
}

// In the console, the review page of an environment's first deployment lists the new layers above the other changes. If
// a later deployment changes only a few values, the reviewer sees the new values without scrolling.
func TestReviewStartsWithWhatMatters(t *testing.T) {
	c := harness.Start(t, harness.Options{Nodes: 1, Environments: []string{"production"}, Policies: approved, Idle: true})
	c.Repo.Write("environments/production/appsettings.json", `{"ResponseCaching": {"Enabled": true}}`)
	first := commitHydrants(c, hydrants(0, "500"))
	c.Nodes[0].Start()
	c.Leader()
	p := openBrowser(t)
	p.open(address(c.Nodes[0]) + "/ui/deployments/" + waiting(t, c))
	p.await("the layer as the first change, and no reason", `document.querySelector('.changes li')?.innerText.includes('layer hydrants')
		&& !document.querySelector('.review-reasons')`)
	c.CLI("deployment", "approve", waiting(t, c)).Expect(t, 0)
	c.AwaitServed("production", first)

	commitHydrants(c, hydrants(0, "750"))
	for _, width := range []int64{390, 1400} {
		p.do(chromedp.EmulateViewport(width, 844))
		p.open(address(c.Nodes[0]) + "/ui/deployments/" + waiting(t, c))
		p.await("the new value above the decision bar", `document.querySelector('table.changed ins')?.getBoundingClientRect().bottom
			< document.querySelector('.decision-bar')?.getBoundingClientRect().top`)
	}
}

func TestConfirmationGroupsReasonsAndNamesUnopenedLayers(t *testing.T) {
	c := startApproved(t, 1)
	commit := func(kind, title string) string {
		commitHydrants(c, hydrants(0, "500"))
		c.Repo.Write("environments/production/metadata.json", fmt.Sprintf(`{"services":[{"id":"gis-service","title":"GIS","layers":[
			{"id":"hydrants","title":"Hydrants","datasource":"csv",
			 "properties":[{"name":"flow","type":%q},{"name":"lat","type":%[1]q},{"name":"lon","type":%[1]q}]},
			{"id":"valves","title":%q,"datasource":"csv"}]}]}`, kind, title))
		commit := c.Repo.Commit("Describe the layers")
		c.CLI("environment", "sync", "production")
		return commit
	}
	first := commit("number", "Valves")
	c.CLI("deployment", "approve", waiting(t, c)).Expect(t, 0)
	c.AwaitServed("production", first)
	commit("string", "All valves")

	p := openBrowser(t)
	p.open(address(c.Nodes[0]) + "/ui/deployments/" + waiting(t, c))
	p.shows("No feature of this layer changes.") // the first layer is open
	p.press("Approve")
	p.await("one line for three types, and the other layer", `(() => {
		const text = document.querySelector('dialog')?.innerText ?? '';
		return text.split('from number to string').length === 2 && text.includes('and 2 similar') && text.includes('not opened 1 changed layer: valves');
	})()`)
	p.press("Back")
	p.press("All valves")
	p.await("the other layer", `document.querySelector('.layer-list [aria-current]')?.innerText.includes('All valves')`)
	p.press("Approve")
	p.await("no unopened layer", `document.querySelector('dialog')?.innerText.includes('not opened') === false`)
}

// The console must warn that a commit adds a phone number to the layer "valves". Two things must not hide the warning:
// the reviewer is looking at another layer, and the commit also contains a change with a higher risk.
func TestContactDetailsOfEveryLayerAreAboveTheMapAndInTheConfirmation(t *testing.T) {
	c := startApproved(t, 1)
	commit := func(valves string) string {
		c.Repo.Write("environments/production/datasources.json",
			`{"datasources":[{"id":"csv","type":"CSV","path":"hydrants.csv"},{"id":"more","type":"CSV","path":"valves.csv"}]}`)
		c.Repo.Write("environments/production/metadata.json", `{"services":[{"id":"gis-service","title":"GIS","layers":[
			{"id":"hydrants","title":"Hydrants","datasource":"csv"},{"id":"valves","title":"Valves","datasource":"more"}]}]}`)
		c.Repo.Write("environments/production/valves.csv", valves)
		commit := c.Repo.Commit("Export the network")
		c.CLI("environment", "sync", "production")
		return commit
	}
	c.Repo.Write("environments/production/hydrants.csv", hydrants(0, "500"))
	first := commit(hydrants(0, "500"))
	c.CLI("deployment", "approve", waiting(t, c)).Expect(t, 0)
	c.AwaitServed("production", first)
	c.Repo.Write("environments/production/hydrants.csv", hydrants(0.002, "500"))
	c.Repo.Write(".gitops/deployment-policy.yaml", "environments: {production: {minimumApprovers: 2}}")
	commit(strings.Replace(hydrants(0, "750"), "Hydrant 99,", "Key: 617-555-0142,", 1))

	const reason = "valves: readers gain values that look like phone numbers or email addresses, in the column name"
	p := openBrowser(t)
	p.open(address(c.Nodes[0]) + "/ui/deployments/" + waiting(t, c) + "?layer=hydrants")
	p.await("the sign above the map", fmt.Sprintf(`document.querySelector('.review-reasons')?.innerText.includes(%q)`, reason))
	p.press("Approve")
	p.await("the sign in the confirmation", fmt.Sprintf(`document.querySelector('dialog')?.innerText.includes(%q)`, reason))
	p.press("Back")
	p.press("show the values")
	p.await("only the row with the number", `(() => {
		const rows = [...document.querySelectorAll('table.changed tbody tr')];
		return rows.length === 1 && rows[0].innerText.includes('617-555-0142');
	})()`)
}
