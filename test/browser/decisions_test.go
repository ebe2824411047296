//go:build system && slow

package browser

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// Somebody who approves sees all commits and only what they change, the riskiest first, and is told when others have to
// approve, too. The reason of a rollback does not change its target.
func TestPeopleDecideOnWhatTheySee(t *testing.T) {
	policy := harness.Section{"RequiresApproval": true, "MinimumApprovers": 2, "ForbidAuthorApproval": false}
	c := harness.Start(t, harness.Options{Nodes: 1, Environments: []string{"production", "staging"}, Policies: map[string]harness.Section{"production": policy}, Unready: true})
	approve := func() {
		id := waiting(t, c)
		for _, name := range []string{"linus", "ken"} {
			c.CLI("deployment", "approve", id, "--approver", name).Expect(t, 0)
		}
	}
	approve()
	c.AwaitReady()
	c.AwaitServed("production", c.Repo.Commits()[0])
	first := c.Repo.AddLayer("production", "faults")
	approve()
	c.AwaitServed("production", first)

	// This commit changes only staging. It moves what production is compared with, without a deployment there.
	c.AwaitServed("staging", c.Repo.SetTitle("staging", "Only here"))
	c.Repo.WriteMetadata("production") // as it is
	c.Repo.Write("environments/production/metadata.json", strings.Replace(read(t, c, "environments/production/metadata.json"), `"faults"`, `"rifts"`, 1))
	c.Repo.Commit("Remove the faults")
	c.Repo.Write("environments/production/notes.txt", "A note.\n")
	c.Repo.Commit("Correct a typo")

	p := openBrowser(t)
	p.open(address(c.Nodes[0]) + "/ui/")
	p.shows("Correct a typo")
	p.shows("Remove the faults")
	p.await("the number of decisions in the title", "document.title.startsWith('(1) ')")
	p.press("Correct a typo")
	p.shows("2 commits at once")
	p.await("what breaks clients at the top", "document.querySelector('.changes li')?.innerText.includes('faults')")
	if lines := evaluate[int](p, "document.querySelectorAll('.diff .added').length"); lines != 2 {
		t.Errorf("the files have %d new lines, not 2", lines)
	}
	p.fill("Your name", "grace")
	p.fill("Comment", "seen on the map")
	p.press("Approve")
	p.press("Approve anyway")
	p.shows("Your approval counts: 1 of 2 given")
	p.shows("(seen on the map)")
	p.press("Approve")
	p.press("Approve anyway")
	p.shows("You have approved this already")
	c.CLI("deployment", "approve", waiting(t, c), "--approver", "ken").Expect(t, 0)
	p.shows("This is what production serves.")

	p.press("Go to production")
	p.press("Roll back")
	p.await("a dialog that names the environment", "document.querySelector('dialog h2')?.textContent === 'Roll back production'")
	target := evaluate[string](p, "document.querySelector('dialog select').value")
	p.fill("Reason", "0123456789 faulty stations")
	if now := evaluate[string](p, "document.querySelector('dialog select').value"); now != target {
		t.Errorf("the reason changed the target from %s to %s", target, now)
	}
	if focus := evaluate[string](p, "document.activeElement.name"); focus != "reason" {
		t.Errorf("the text goes into %q", focus)
	}
}

// A commit that changes only another environment does not give its name to a deployment, and environments in which a commit
// changes different things are shown one by one.
func TestADeploymentIsNamedAfterWhatItChanges(t *testing.T) {
	policies := map[string]harness.Section{"north": approved["production"], "production": approved["production"]}
	c := harness.Start(t, harness.Options{Nodes: 1, Environments: []string{"north", "production"}, Policies: policies, Unready: true, PollSeconds: 3600})
	p := openBrowser(t)
	p.open(address(c.Nodes[0]) + "/ui/commits/" + c.Repo.Commits()[0])
	p.press("Approve in 2 environments")
	c.AwaitReady()
	c.Repo.AddLayer("production", "rivers")
	c.Repo.AddLayer("north", "lakes")
	last := c.Repo.SetTitle("north", "Northern cities")
	c.CLI("environment", "sync", "production")
	p.open(address(c.Nodes[0]) + "/ui/")
	p.await("what production gets", `[...document.querySelectorAll('.card')].some(e => e.innerText.startsWith('production') && e.innerText.includes('Add layer rivers'))`)
	p.press("Add layer rivers")
	p.await("the name of the page", "document.querySelector('h1')?.textContent === 'Add layer rivers'")
	p.open(address(c.Nodes[0]) + "/ui/commits/" + last)
	p.await("a plan for each environment", "document.querySelectorAll('main > .section').length === 2")
}

// What starts automatically is on its page, on that of its environment and on that of a newer commit, with the time and the way
// to stop it.
func TestWhatBeginsByItselfIsShown(t *testing.T) {
	policy := harness.Section{"RequiresApproval": true, "MinimumApprovers": 1, "ForbidAuthorApproval": false}
	c := harness.Start(t, harness.Options{Nodes: 1, Environments: []string{"production"}, Policies: map[string]harness.Section{"production": policy}, Unready: true})
	approve := func() string {
		id := waiting(t, c)
		c.CLI("deployment", "approve", id, "--approver", "linus").Expect(t, 0)
		return id
	}
	approve()
	c.AwaitReady()
	c.CLI("environment", "pause", "production", "--reason", "census", "--until", "2h").Expect(t, 0)
	c.Repo.SetTitle("production", "Faulty")
	faulty := approve()
	c.Repo.AddLayer("production", "rivers") // a change of the same layer would withdraw the approval
	newer := waiting(t, c)

	p := openBrowser(t)
	stop := "honua deployment cancel " + faulty
	for _, path := range []string{"deployments/" + faulty, "environments/production", "deployments/" + newer} {
		p.open(address(c.Nodes[0]) + "/ui/" + path)
		p.shows("It starts automatically in 2 hours") // or a few seconds less
		p.shows(stop)
	}
	p.shows("Starts automatically before this one")
	p.await("a button that stops the earlier one", "document.querySelector('button[aria-label=\"Cancel deployment "+faulty+"\"]')")
	c.CLI("deployment", "cancel", faulty, "--reason", "it is faulty").Expect(t, 0)
	p.await("a page without the earlier one", "!document.body.innerText.includes('Starts automatically')")
}

// The first deployment of a new cluster waits at the gate that only the nodes' settings name. Its page says for what, and leads
// to a comparison of both environments at its commit.
func TestComparisonWithTheEnvironmentAtTheGate(t *testing.T) {
	gate := harness.Section{"RequiresApproval": false, "MinimumRiskLevelForApproval": "Critical", "After": harness.Section{"Environment": "staging", "HealthyFor": "24:00:00"}}
	open := harness.Section{"RequiresApproval": false, "MinimumRiskLevelForApproval": "Critical"}
	c := harness.Start(t, harness.Options{Nodes: 1, Environments: []string{"production", "staging"}, Policies: map[string]harness.Section{"production": gate, "staging": open}, Unready: true})
	c.AwaitServed("staging", c.Repo.Commits()[0])
	found, err := c.Deployments("production")
	if err != nil || len(found) != 1 {
		t.Fatalf("%v, %v", found, err)
	}
	p := openBrowser(t)
	p.open(address(c.Nodes[0]) + "/ui/deployments/" + found[0].GetId())
	p.shows("healthy for 0 of 24 hours")
	p.press("Compare with staging")
	p.shows("production with the configuration of staging")
	p.shows("At commit " + c.Repo.Commits()[0][:7])
}

func read(t *testing.T, c *harness.Cluster, path string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(c.Repo.Dir, path))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// An outage comes before everything that waits for approval. One commit that waits in several environments is one entry,
// and is approved in all of them at once.
func TestOutagesFirstAndOneEntryForACommit(t *testing.T) {
	environments := []string{"north", "production", "south"}
	policies := map[string]harness.Section{}
	for _, name := range environments {
		policies[name] = approved["production"]
	}
	c := harness.Start(t, harness.Options{Nodes: 1, Environments: environments, Policies: policies, Unready: true})
	p := openBrowser(t)
	p.open(address(c.Nodes[0]) + "/ui/commits/" + c.Repo.Commits()[0])
	p.press("Approve in 3 environments")
	c.AwaitReady()
	p.shows("No deployment of this commit is awaiting approval.")

	c.Repo.Write("environments/common/notes.txt", "For everybody.\n")
	note := c.Repo.Commit("A note for everybody")
	data := filepath.Join(c.DataDirectory(), "cities.geojson")
	whole, err := os.ReadFile(data)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(data, whole[:len(whole)/2], 0o600); err != nil {
		t.Fatal(err)
	}
	p.open(address(c.Nodes[0]) + "/ui/")
	p.await("the outage with its three environments, and one decision", `(() => {
		const entries = [...document.querySelectorAll('.attention li')].map(e => e.innerText);
		return ['Degraded', 'north', 'production', 'south', 'cities.geojson'].every(part => entries[0]?.includes(part))
			&& entries.filter(e => e.includes('cities.geojson')).length === 1
			&& entries.filter(e => e.includes('A note for everybody') && e.includes('in 3 environments')).length === 1;
	})()`)
	p.await("what is wrong with the node", "document.querySelector('.nodes li')?.innerText.includes('cannot read all data')")
	p.open(address(c.Nodes[0]) + "/ui/commits/" + note)
	p.shows("The same changes in 3 environments.")
	p.open(address(c.Nodes[0]) + "/ui/layers/production/cities")
	p.await("why the layer has old data", "document.querySelector('.notice')?.innerText.includes('cities.geojson cannot be read')")
}

// A click while the node is away leads to the next page as soon as the node is back.
func TestAClickDuringALostConnection(t *testing.T) {
	c := harness.Start(t, harness.Options{Nodes: 1})
	node := c.Nodes[0]
	p := openBrowser(t)
	p.open(address(node) + "/ui/environments/development")
	p.shows("1 layer is served")
	node.Kill()
	p.shows("No connection to this node")
	p.press("World Cities")
	node.Start()
	p.await("the layer's features", "document.querySelectorAll('table.features tbody tr').length > 0")
	p.await("the end of the notice", "!document.querySelector('.stale')")
}

// The page of an environment asks for a new commit only until there is one.
func TestARefusedCommitIsForgottenAfterTheNext(t *testing.T) {
	c := harness.Start(t, harness.Options{Nodes: 1})
	c.AwaitServed("development", c.Repo.Commits()[0])
	p := openBrowser(t)
	p.open(address(c.Nodes[0]) + "/ui/environments/development")
	c.Repo.Write("environments/development/metadata.json", `{"services": [`)
	c.Repo.Commit("Half a file")
	p.shows("Needs a new commit:")
	c.AwaitServed("development", c.Repo.SetTitle("development", "a whole file"))
	p.await("no wish for another commit", "document.body.innerText.includes('a whole file') && !document.body.innerText.includes('Needs a new commit')")
}
