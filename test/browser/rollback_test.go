//go:build system

package browser

import (
	"testing"

	"github.com/honua-io/honua-gitops/test/harness"
)

// An open page follows the plan through a rollback (I18). The dialog of a second rollback proposes no faulty version, and
// shows the plan of the one that is chosen.
func TestPagesAfterARollback(t *testing.T) {
	policy := harness.Section{"RequiresApproval": true, "After": harness.Section{"Environment": "staging"}}
	c := harness.Start(t, harness.Options{Nodes: 1, Environments: []string{"production", "staging"}, Policies: map[string]harness.Section{"production": policy}, Unready: true})
	deploy := func(commit string) {
		c.CLI("deployment", "approve", waiting(t, c), "--approver", "ken").Expect(t, 0)
		c.AwaitServed("production", commit)
	}
	deploy(c.Repo.Commits()[0])
	deploy(c.Repo.AddLayer("production", "faults"))
	c.Repo.SetTitle("production", "Towns")
	id := waiting(t, c)

	p := openBrowser(t)
	p.open(address(c.Nodes[0]) + "/ui/deployments/" + id)
	p.shows("not tried in staging: cities")
	c.CLI("deployment", "rollback", "-e", "production", "--reason", "faulty").Expect(t, 0)
	p.shows("Asked again")
	p.shows("brings back what was rolled back")
	p.await("the layer in the plan", "document.querySelector('.changes')?.innerText.includes('faults')")

	p.open(address(c.Nodes[0]) + "/ui/environments/production")
	p.press("Roll back")
	p.await("no proposal", "document.querySelector('dialog select')?.validity.valueMissing")
	p.await("the faulty version, marked", `(() => {
		const targets = document.querySelector('dialog select');
		targets.selectedIndex = 1;
		targets.dispatchEvent(new Event('change'));
		return targets.selectedOptions[0].text.startsWith('was rolled back');
	})()`)
	p.await("its plan", "document.querySelector('dialog .changes')?.innerText.includes('faults')")

	p.open(address(c.Nodes[0]) + "/ui/deployments/" + id)
	p.fill("Your name", "grace")
	p.press("Approve")
	p.shows("This is what production serves.")
}
