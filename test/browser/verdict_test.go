//go:build system

package browser

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/honua-io/honua-gitops/test/harness"
)

// hydrants returns a CSV file of 150 hydrants, shifted north by some degrees. The first one has the given flow.
func hydrants(north float64, flow string) string {
	text := "guid,name,flow,lat,lon\n"
	for n := range 150 {
		text += fmt.Sprintf("g-%d,Hydrant %[1]d,%s,%.4f,%.4f\n", n, flow, 47+north+0.01*float64(n/15), 7+0.01*float64(n%15))
		flow = "500"
	}
	return text
}

// commitHydrants commits a file, and returns the commit.
func commitHydrants(c *harness.Cluster, content string) string {
	c.Repo.Write("environments/production/datasources.json", `{"datasources":[{"id":"csv","type":"CSV","path":"hydrants.csv"}]}`)
	c.Repo.Write("environments/production/metadata.json", `{"services":[{"id":"gis-service","title":"GIS","layers":[
		{"id":"hydrants","title":"Hydrants","datasource":"csv","checks":[{"every":"flow > 0"}]}]}]}`)
	c.Repo.Write("environments/production/hydrants.csv", content)
	return c.Repo.Commit("Export the hydrants")
}

// An approver reads what changes, and why that is risky, before reaching the buttons, on any screen.
func TestVerdictComesFirst(t *testing.T) {
	c := startApproved(t, 1)
	first := commitHydrants(c, hydrants(0, "500"))
	c.CLI("deployment", "approve", waiting(t, c)).Expect(t, 0)
	c.AwaitServed("production", first)
	commitHydrants(c, hydrants(0.002, "750"))

	p := openBrowser(t)
	for _, width := range []int64{390, 1400} {
		p.do(chromedp.EmulateViewport(width, 844))
		p.open(address(c.Nodes[0]) + "/ui/deployments/" + waiting(t, c))
		p.await("the change and the reason, above the button, on the first screen", `(() => {
			const verdict = document.querySelector('.verdict');
			const approve = [...document.querySelectorAll('button')].find((e) => e.textContent === 'Approve')?.getBoundingClientRect();
			return approve && verdict?.innerText.includes('150 moved (median 220 m), of 150')
				&& verdict.innerText.includes('150 of 150 features move, by a median of 220 m (most-moved)')
				&& verdict.getBoundingClientRect().bottom <= approve.top && approve.bottom <= innerHeight;
		})()`)
	}
	p.shows("Dashed: old place")
	p.press("Hydrant 0")
	p.await("a popup with the move and the changed value only", `(() => {
		const text = document.querySelector('#map-changes .map-card:not([hidden])')?.innerText ?? '';
		return text.includes('Moved by 223 m') && text.includes('500 → 750') && !text.includes('g-0');
	})()`)
	p.press("Cancel deployment")
	p.shows("production keeps serving its current version")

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
	p.shows("500 → 750")
}
