//go:build system && slow

package browser

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// showsSteps waits until the first boxes match these regular expressions.
func (p *page) showsSteps(patterns ...string) {
	p.t.Helper()
	for i, pattern := range patterns {
		p.await(pattern, fmt.Sprintf("new RegExp(%s, 's').test(%s[%d]?.innerText)", quote(pattern), steps, i))
	}
}

func TestOverviewDrawsThePipeline(t *testing.T) {
	environments := []string{"production", "staging"}
	for i := range 48 {
		environments = append(environments, fmt.Sprintf("district-%02d", i))
	}
	c := harness.Start(t, harness.Options{
		Nodes: 1, Environments: environments, Unready: true,
		Policies: map[string]harness.Section{
			"production": {"After": harness.Section{"Environment": "staging", "HealthyFor": "24:00:00"}},
		},
	})
	commit := c.Repo.Commits()[0][:7]
	p := openBrowser(t)
	p.open(address(c.Nodes[0]) + "/ui/")
	p.showsSteps(
		"^Repository.*"+commit+" main",
		"^staging.*Healthy.*"+commit,
		"^Gate.*"+commit+".*In trial.*The trial ends in 1 day",
		"^production.*Nothing is deployed.*"+commit+".*0 of 1 approvals",
	)
	p.await("a bar at its start", "document.querySelector('.gate progress').position === 0")
	p.await("fifty environments", "document.querySelectorAll('.pipeline .card').length === 50")
	p.await("one row", stageBoxes+".slice(0, 3)"+inOneRow)
	p.do(chromedp.EmulateViewport(390, 800))
	p.await("one column", stageBoxes+".slice(0, 3)"+inOneColumn)
	p.await("nothing wider than the screen", "document.documentElement.scrollWidth <= 390")

	evaluate[any](p, "document.querySelector('main [type=search]').focus()")
	p.do(chromedp.KeyEvent("prod"))
	p.await("only the way to production", steps+".length === 4")

	c.CLI("deployment", "approve", waiting(t, c), "--override", "--reason", "launch").Expect(t, 0)
	p.showsSteps("^Repository", "^staging", "No change is waiting.*After staging, healthy for 24 hours", "^production.*Healthy")
}

// A correction in staging closes the gate for the earlier commit. The page has one name for that state, and explains it once.
func TestCorrectionAtAGateIsExplainedOnce(t *testing.T) {
	gate := harness.Section{"RequiresApproval": false, "MinimumRiskLevelForApproval": "Critical", "After": harness.Section{"Environment": "staging", "HealthyFor": "24:00:00"}}
	c := harness.Start(t, harness.Options{Nodes: 1, Environments: []string{"production", "staging"}, Policies: map[string]harness.Section{"production": gate}, Unready: true})
	p := openBrowser(t)
	p.open(address(c.Nodes[0]) + "/ui/")
	p.shows("In trial")
	c.Repo.SetTitle("staging", "Corrected")
	p.shows("changed again during the trial")
	p.showsSteps("^Repository", "^staging", "^Gate.*In trial", "^production.*at the gate")
	if n := strings.Count(p.text(), "changed again during the trial"); n != 1 {
		t.Errorf("the explanation appears %d times:\n%s", n, p.text())
	}
}

func TestDecisionsKeepTheCommentAndTheFocus(t *testing.T) {
	c := startApproved(t, 1)
	commit := c.Repo.AddLayer("production", "rivers")
	id := waiting(t, c)
	p := openBrowser(t)
	p.open(address(c.Nodes[0]) + "/ui/")
	p.showsSteps("^Repository.*"+commit[:7], "^production.*"+c.Repo.Commits()[0][:7]+".*"+commit[:7])
	for _, path := range []string{"/ui/commits/" + commit, "/ui/deployments/" + id} {
		p.open(address(c.Nodes[0]) + path)
		p.fill("Comment", "the Rhine is missing")
		p.press("Reject")
		p.await("the comment as the reason", "document.querySelector('dialog textarea')?.value === 'the Rhine is missing'")
		p.press("Back")
	}
	evaluate[any](p, "document.querySelector('[data-key=Approve]').focus()")
	p.press("Approve")
	p.shows("This is what production serves.")
	p.await("the focus on the outcome", "document.activeElement.matches('.gates')")
}

// A console with a port of its own is reached through a tunnel, which the readers of its samples do not have.
func TestConsoleSamplesUseThePortOfTheLayers(t *testing.T) {
	console := fmt.Sprint("127.0.0.1:", harness.TakePorts(t).HTTP())
	c := harness.Start(t, harness.Options{Nodes: 1, Adjust: func(_ *harness.Node, settings harness.Section) {
		settings["Ui"] = harness.Section{"Address": console}
	}})
	got, err := harness.Get(t.Context(), "http://"+console+"/ui/api/usage?environment=development&layer=cities")
	if err != nil || !strings.Contains(string(got.Body), address(c.Nodes[0])+"/environments/development/ogc") {
		t.Errorf("%v: %s", err, got.Body)
	}
}
