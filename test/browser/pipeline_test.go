//go:build system && slow

package browser

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// JavaScript for the layout of a pipeline. A stage is an environment with its gate.
const (
	stageBoxes  = "[...document.querySelectorAll('.repository, .stage')].map((e) => e.getBoundingClientRect())"
	inOneRow    = ".every((box, i, all) => box.width >= 150 && (!i || (box.left > all[i-1].right && box.top === all[0].top)))"
	inOneColumn = ".every((box, i, all) => box.width > 300 && (!i || box.top > all[i-1].bottom))"
)

// startChain starts a node whose environments each follow the one before. Only the last one needs approval.
func startChain(t *testing.T, names ...string) *harness.Cluster {
	t.Helper()
	policies := map[string]harness.Section{}
	for i, name := range names {
		policies[name] = harness.Section{"RequiresApproval": i == len(names)-1, "MinimumRiskLevelForApproval": "Critical"}
		if i > 0 {
			policies[name]["After"] = harness.Section{"Environment": names[i-1], "HealthyFor": "1s"}
		}
	}
	return harness.Start(t, harness.Options{Nodes: 1, Environments: names, Policies: policies, Unready: true})
}

// A pipeline is one row if that fits, and otherwise one column. It never bends.
func TestPipelineIsARowOrAColumn(t *testing.T) {
	all := []string{"development", "integration", "acceptance", "staging", "production"}
	for length, narrowestRow := range map[int]int{1: 768, 3: 1024, 5: 1280} {
		t.Run(fmt.Sprint(length, " environments"), func(t *testing.T) {
			c := startChain(t, all[len(all)-length:]...)
			p := openBrowser(t)
			p.open(address(c.Nodes[0]) + "/ui/")
			p.await("every stage", fmt.Sprint(stageBoxes, ".length === ", 1+length))
			p.shows("approvals given")
			for _, width := range []int{360, 768, 1024, 1280, 1920} {
				layout := inOneColumn
				if width >= narrowestRow {
					layout = inOneRow
				}
				p.do(chromedp.EmulateViewport(int64(width), 900))
				p.await(fmt.Sprint("a straight pipeline in ", width, " pixels"), stageBoxes+layout)
				p.await("nothing wider than the screen", fmt.Sprint("document.documentElement.scrollWidth <= ", width))
				p.await("no content outside its box", steps+".every((e) => e.scrollWidth <= e.clientWidth)")
			}
		})
	}
}

func TestRolledBackVersionIsNotGreen(t *testing.T) {
	c := harness.Start(t, harness.Options{Nodes: 1})
	commit := c.Repo.SetTitle("development", "Mistake")
	id := c.AwaitServed("development", commit).GetActiveDeploymentId()
	c.CLI("deployment", "rollback", "-e", "development", "--reason", "faulty").Expect(t, 0)
	c.AwaitServed("development", c.Repo.Commits()[0])

	p := openBrowser(t)
	for path, selector := range map[string]string{
		"/ui/environments/development": ".timeline li", "/ui/deployments": "tbody tr",
		"/ui/deployments/" + id: "main .top", "/ui/commits/" + commit: "main .gates",
	} {
		p.open(address(c.Nodes[0]) + path)
		marked := fmt.Sprintf("[...document.querySelectorAll(%s)].filter((e) => e.innerText.includes('Rolled back'))", quote(selector))
		p.await("the version, marked as rolled back", marked+".length === 1")
		if evaluate[bool](p, marked+"[0].matches('.tone-good, :has(.tone-good)')") {
			t.Errorf("%s shows the version in green", path)
		}
	}
}

func TestDurationsAreRoundedToTheNearestUnit(t *testing.T) {
	c := harness.Start(t, harness.Options{Nodes: 1})
	p := openBrowser(t)
	p.open(address(c.Nodes[0]) + "/ui/")
	p.await("the module", "import('/ui/static/text.js').then((module) => { window.text = module; }) && window.text")
	const (
		minute = 60
		hour   = 3600
		day    = 86400
	)
	for seconds, want := range map[int]string{
		-20: "just now", 40: "in less than a minute", 80: "in 1 minute", 100: "in 2 minutes", 59*minute + 45: "in 1 hour",
		hour + 25*minute: "in 1 hour", hour + 58*minute: "in 2 hours", -hour - 58*minute: "2 hours ago",
		23*hour + 20*minute: "in 23 hours", 23*hour + 40*minute: "in 1 day", 6*day + 23*hour: "in 7 days",
	} {
		if got := evaluate[string](p, fmt.Sprintf("window.text.ago(Date.now() + %d * 1000)", seconds)); got != want {
			t.Errorf("%d seconds from now are %q, want %q", seconds, got, want)
		}
	}
}
