//go:build system && slow

package browser

import (
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// stampedHydrants returns a CSV file that was exported on `day`, in which the names have slipped by `shift` rows.
func stampedHydrants(day, shift int) string {
	text := "id,name,exported,flow,lat,lon\n"
	for n := range 150 {
		name := (n + shift) % 150 // in letters, because numbered names may just have been renumbered
		text += fmt.Sprintf("g-%d,Hydrant %c%c,2026-01-%02dT03:00:00Z,500,47.%02d,7.%02d\n", n, 'A'+name/15, 'a'+name%15, day, n/15, n%15)
	}
	return text
}

func TestDamagedColumnIsShownAndItsRollbackIsNotBlamed(t *testing.T) {
	policy := harness.Section{"RequiresApproval": true, "RollbackRequiresApproval": true}
	c := harness.Start(t, harness.Options{
		Nodes: 1, Environments: []string{"production"}, Policies: map[string]harness.Section{"production": policy}, Unready: true,
	})
	p := openBrowser(t)
	review := func(content string) (id string) {
		commitHydrants(c, content)
		c.CLI("environment", "sync", "production").Expect(t, 0)
		id = waiting(t, c)
		p.open(address(c.Nodes[0]) + "/ui/deployments/" + id)
		return id
	}
	lacks := func(text string) {
		t.Helper()
		if strings.Contains(p.text(), text) {
			t.Errorf("the page shows %q:\n%s", text, p.text())
		}
	}
	c.CLI("deployment", "approve", review(stampedHydrants(1, 0))).Expect(t, 0)

	review(stampedHydrants(2, 0))
	p.shows("because nearly all values change: exported.")
	lacks("2026-01-02")

	review(strings.Replace(stampedHydrants(2, 1), ",500,", ",750,", 1))
	p.shows("Nearly all values change in name. For example:")
	p.shows("name\tHydrant Ab\tHydrant Ac")
	p.shows("flow\t500\t750")

	damaged := review(stampedHydrants(2, 75))
	p.shows("name\tHydrant Ab\tHydrant Fb")
	p.await("all of them on the map", "document.querySelector('#map-changes').dataset.features === '150'")
	p.shows("seem shuffled")
	lacks("2026-01-02")

	c.CLI("deployment", "approve", damaged).Expect(t, 0)
	p.open(address(c.Nodes[0]) + "/ui/deployments/" + damaged)
	p.press("Roll back")
	const undoes = `((text) => text?.includes('undoes an unusual change') && !text.includes('shuffled'))(document.querySelector('dialog')?.innerText)`
	p.await("a plan that undoes the damage", undoes)
	p.await("the target's message", "document.querySelector('dialog option').text.includes('Export the hydrants')")
	p.press("Back")
	c.CLI("deployment", "rollback", "-e", "production", "--reason", "shifted", "--async").Expect(t, 0)
	p.press("Approve")
	p.await("the same plan for the approver", undoes)

	p.open(address(c.Nodes[0]) + "/ui/layers/production/hydrants")
	p.press("Open in the portal")
	p.shows("Features as a table")
}
