//go:build system && slow

package browser

import (
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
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
	p.shows("faults would get content that was refused")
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
	p.shows("You also accept that")
	p.press("Approve anyway")
	p.shows("This is what production serves.")
}

// A layer's page shows only the active version, whether the browser's cache has an earlier one, or the node still serves it.
func TestLayerPageNeverShowsAnEarlierVersion(t *testing.T) {
	c := harness.Start(t, harness.Options{Nodes: 1})
	c.Repo.Write("environments/development/appsettings.json", `{"Ogc": {"Access": "public"}, "ResponseCaching": {"Enabled": true, "MaxAgeSeconds": 3600}}`)
	for _, name := range []string{"Oldtown", "Righton", "Wrongham"} {
		c.Repo.WriteCities("development", name, 3)
		c.AwaitServed("development", c.Repo.Commit(name))
	}
	p := openBrowser(t)
	mapHas := func(name string) { // the legend lists the values that the map has loaded
		p.await("the choice of colours", `(() => {
			const by = document.querySelector('.legend select');
			if (by) by.value = 'name';
			return by?.dispatchEvent(new Event('change'));
		})()`)
		p.await(name+" on the map", "document.querySelector('.legend').innerText.includes("+quote(name)+")")
	}
	p.open(address(c.Nodes[0]) + "/ui/layers/development/cities")
	p.shows("Wrongham")
	mapHas("Wrongham")
	c.CLI("deployment", "rollback", "-e", "development", "--reason", "wrong").Expect(t, 0)
	p.shows("Righton")
	mapHas("Righton")

	// From here on, the page gets stored responses, as from a proxy that ignores no-cache.
	evaluate[bool](p, `window.direct = fetch.bind(window);
		window.fetch = (url, options) => direct(url, { ...options, cache: 'force-cache' }); true`)
	c.CLI("deployment", "rollback", "-e", "development", "--reason", "wrong too").Expect(t, 0)
	p.shows("does not serve the active version yet")
	if strings.Contains(p.text(), "Righton") {
		t.Error("the page still shows the data that was rolled back")
	}
	evaluate[bool](p, "window.fetch = direct; true")
	p.shows("Oldtown")
}

// The dialog keeps its field on screen below a long plan, and undoes only the deployment that it displayed.
func TestRollbackDialogUndoesWhatItDisplayed(t *testing.T) {
	c := harness.Start(t, harness.Options{Nodes: 1})
	c.AwaitServed("development", c.Repo.SetTitle("development", "Towns"))
	var layers []harness.Layer
	for i := range 40 {
		layers = append(layers, harness.Layer{ID: fmt.Sprint("layer", i), Title: "Layer", Source: "files"})
	}
	c.Repo.WriteMetadata("development", layers...)
	c.Repo.Write(".gitops/deployment-policy.yaml", "environments:\n  development: {minimumApprovers: 7}\n")
	strict := c.Repo.Commit("Add layers and a policy")
	c.CLI("environment", "sync", "development")
	c.CLI("deployment", "approve", "-e", "development", "--commit", strict, "--approver", "ken").Expect(t, 0)

	p := openBrowser(t)
	p.open(address(c.Nodes[0]) + "/ui/environments/development")
	p.shows("The policy in effect comes from the repository")
	p.press("Roll back")
	p.shows("the current policy stays in effect")
	p.await("the focused field on screen", `(() => {
		const field = document.activeElement, box = field.getBoundingClientRect();
		const long = field.closest('dialog').scrollHeight > innerHeight;
		return long && field.name === 'reason' && document.elementFromPoint(box.x + 9, box.y + 9) === field;
	})()`)

	c.CLI("deployment", "rollback", "-e", "development", "--reason", "someone else was first").Expect(t, 0)
	p.shows("A rollback retained it")
	p.await("the retained value", `document.querySelector('.policy').innerText.includes('It takes 7 approvers.')`)
	p.fill("Your name", "grace")
	p.fill("Reason", "too many layers")
	evaluate[bool](p, "document.querySelector('dialog button.primary').click(); true")
	p.shows("nothing was rolled back")
}

// Every rule of a policy has a sentence, and the approval of a rollback shows the rollback's plan first.
func TestPolicyInWordsAndApprovedRollback(t *testing.T) {
	c := startApproved(t, 1)
	c.Repo.Write(".gitops/deployment-policy.yaml", `environments:
  production:
    rollbackRequiresApproval: true
    allowedDays: [Monday, Friday]
    allowedHours: {start: "09:00", end: "16:00"}
    timeZone: Europe/Berlin
    blackouts: [{from: "2999-12-24", to: "2999-12-26", reason: Christmas}]
    removedFeaturesRisk: {share: 0.07, risk: Critical}
`)
	deploy := func(commit string) string {
		id := waiting(t, c)
		c.CLI("deployment", "approve", id, "--override", "--reason", "outside the window").Expect(t, 0)
		c.AwaitServed("production", commit)
		return id
	}
	strict := c.Repo.Commit("Add a policy")
	deploy(strict)
	id := deploy(c.Repo.AddLayer("production", "faults"))
	p := openBrowser(t)
	p.open(address(c.Nodes[0]) + "/ui/environments/production")
	for _, sentence := range []string{
		"Every deployment needs approval.", "not approved within 24 hours.", "only on Monday, Friday (Europe/Berlin).", "between 09:00 and 16:00",
		"your time: Christmas.", "more than 7% of a layer's features has a risk of at least Critical.", "A manual rollback needs approval.",
	} {
		p.shows(sentence)
	}
	p.shows("approved by override")
	if strings.Contains(p.text(), "Other rules") {
		t.Errorf("a rule has no sentence:\n%s", p.text())
	}

	p.open(address(c.Nodes[0]) + "/ui/deployments/" + id)
	p.press("Roll back")
	p.fill("Your name", "grace")
	p.fill("Reason", "faulty")
	p.press("Roll back")
	p.approvalWaitsForTheEnvironment()
	p.press("Approve")
	p.await("the plan of the rollback", "/Removed.*faults/s.test(document.querySelector('dialog .changes')?.innerText)")
	p.press("Approve the rollback")
	c.AwaitServed("production", strict)
}

// approvalWaitsForTheEnvironment simulates a late environment event, and checks that Approve is hidden until it arrives.
func (p *page) approvalWaitsForTheEnvironment() {
	p.t.Helper()
	const button = "document.querySelector('button[data-key=Approve]')"
	p.await("the button Approve", button)
	evaluate[any](p, `void import('/ui/static/live.js').then(({ live, changed }) => {
		const { environments } = live;
		environments.get = (name) => ({ ...Map.prototype.get.call(environments, name), operation: undefined });
		window.deliverEvent = () => {
			delete environments.get;
			changed();
		};
		changed();
	})`)
	p.await("a rollback that cannot be approved yet", "!"+button)
	evaluate[any](p, "void deliverEvent()")
}
