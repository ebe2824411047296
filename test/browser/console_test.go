//go:build system

package browser

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// approved is a policy that requires an approval for every deployment.
var approved = map[string]harness.Section{"production": {"RequiresApproval": true, "MinimumApprovers": 1, "ForbidAuthorApproval": false}}

func address(node *harness.Node) string { return "http://" + node.HTTP }

// printed decodes the JSON that a command printed.
func printed(r harness.Result, into any) error {
	if r.Code != 0 {
		return errors.New(r.Err)
	}
	return json.Unmarshal([]byte(r.Out), into)
}

// waiting returns the id of production's deployment that waits for approval.
func waiting(t *testing.T, c *harness.Cluster) (id string) {
	t.Helper()
	harness.Eventually(t, harness.DeployWithin, func() error {
		var list struct{ Deployments []struct{ ID, State string } }
		if err := printed(c.CLI("deployment", "list", "-e", "production", "-o", "json"), &list); err != nil {
			return err
		}
		for _, d := range list.Deployments {
			if d.State == "AwaitingApproval" {
				id = d.ID
				return nil
			}
		}
		return fmt.Errorf("nothing waits for approval: %v", list.Deployments)
	})
	return id
}

// startApproved starts a cluster, and approves its first commit.
func startApproved(t *testing.T, nodes int) *harness.Cluster {
	t.Helper()
	c := harness.Start(t, harness.Options{Nodes: nodes, Environments: []string{"production"}, Policies: approved, Unready: true})
	c.CLI("deployment", "approve", waiting(t, c)).Expect(t, 0)
	c.AwaitReady()
	return c
}

// The main job of the console: a person sees a new commit, looks at its layers before they are active, approves the
// commit, sees the activation, and rolls it back. Meanwhile the leader is killed.
func TestDecideInTheBrowser(t *testing.T) {
	c := startApproved(t, 3)
	leader := c.Leader()
	p := openBrowser(t)
	p.open(address(c.Others(leader)[0]) + "/ui/")
	p.shows("Healthy")

	commit := c.Repo.AddLayer("production", "rivers")
	p.shows("approvals given")
	p.press("Add layer rivers")
	p.await("the new layer in the plan", `[...document.querySelectorAll('main strong')].some(e => e.textContent === 'rivers')`)
	p.await("the new layer on the map", "document.querySelector('#map-after')?.dataset.features > 0")
	p.await("the new layer's features", "document.querySelectorAll('.tables tbody tr').length > 0")
	if layers, err := c.Others(leader)[0].Collections(t.Context(), "production"); err != nil || strings.Contains(fmt.Sprint(layers), "rivers") {
		t.Errorf("before it is approved the layers are %v: %v", layers, err)
	}

	leader.Kill()
	p.press("Approve")
	p.shows("Approved " + commit[:7])
	p.shows("Completed")
	p.await("the nodes that activated it", `document.querySelectorAll('td[data-label=Activated] .badge').length >= 2`)
	c.AwaitServed("production", commit)
	leader.Start()

	p.press("production")
	p.press("Roll back")
	p.fill("Reason", "the rivers are wrong")
	p.press("Roll back")
	p.shows("The rollback has started.")
	p.await("what was served before", "document.querySelectorAll('.timeline li').length >= 3")
	p.await("what was served at a time", `(() => {
		const field = document.querySelector('input[type=datetime-local]');
		field.value = '2999-12-31T14:05';
		field.dispatchEvent(new Event('change'));
		return document.querySelector('.timeline .found.now');
	})()`)
	if records := c.CLI("audit", "list", "-o", "json").Out; !strings.Contains(records, "the rivers are wrong") {
		t.Error("the audit does not have the reason")
	}
}

// Titles come from a repository. Markup in a title must not become part of the page.
func TestTextStaysText(t *testing.T) {
	c := harness.Start(t, harness.Options{Nodes: 1})
	commit := c.Repo.SetTitle("development", `<img src=x onerror="window.broken=1"><script>window.broken=1</script>`)
	c.AwaitServed("development", commit)
	p := openBrowser(t)
	for _, path := range []string{
		"/ui/", "/ui/deployments", "/ui/environments/development", "/ui/layers", "/ui/layers/development/cities",
		"/ogc/collections", "/ogc/collections/cities", "/ogc/collections/cities/items",
	} {
		p.open(address(c.Nodes[0]) + path)
		p.shows("onerror=")
		if evaluate[bool](p, `Boolean(window.broken || document.querySelector('img[src=x]'))`) {
			t.Errorf("%s: the title became a part of the page", path)
		}
		if elsewhere := evaluate[[]string](p, `performance.getEntriesByType('resource').map(r => r.name).filter(name => !name.startsWith(location.origin) && !name.startsWith('data:'))`); len(elsewhere) > 0 {
			t.Errorf("%s asks for %q", path, elsewhere)
		}
	}
}

// Any page on the internet can make a browser send a form to a cluster on the same machine. The cluster must refuse it.
func TestForeignPagesDecideNothing(t *testing.T) {
	c := startApproved(t, 1)
	c.Repo.AddLayer("production", "rivers")
	id := waiting(t, c)
	foreign := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		// This is a form in plain text, whose one field is valid JSON.
		fmt.Fprintf(w, `<!doctype html><form method="post" enctype="text/plain" action="%s/ui/api/DeploymentService/ApproveDeployment">
			<input name='{"id":"%s","comment":"' value='"}'><button>Win a prize</button></form>`, address(c.Nodes[0]), id)
	}))
	defer foreign.Close()
	p := openBrowser(t)
	p.open(foreign.URL)
	p.press("Win a prize")
	p.await("the node's answer", "location.pathname.startsWith('/ui/api/')")
	p.shows("cross-origin")
	if still := waiting(t, c); still != id {
		t.Errorf("%s waits, not %s", still, id)
	}
}

// Each decision can be made with the keyboard alone.
func TestKeyboardIsEnough(t *testing.T) {
	c := startApproved(t, 1)
	p := openBrowser(t)
	// because types the reason into an open dialog, and presses its last button.
	because := func(reason string) {
		t.Helper()
		p.await("a dialog", "document.activeElement?.closest('dialog')")
		for !evaluate[bool](p, "document.activeElement?.name === 'reason'") {
			p.do(chromedp.KeyEvent(kb.Tab))
		}
		p.do(chromedp.KeyEvent(reason), chromedp.KeyEvent(kb.Tab), chromedp.KeyEvent(kb.Tab), chromedp.KeyEvent(kb.Enter))
		p.await("the end of the dialog", "!document.querySelector('dialog')")
	}
	for _, layer := range []string{"rivers", "lakes"} {
		c.Repo.AddLayer("production", layer)
		p.open(address(c.Nodes[0]) + "/ui/")
		p.shows("Add layer " + layer)
		p.enter("Add layer " + layer)
		p.shows("This deployment waits for approval")
		if layer == "rivers" {
			p.enter("Reject")
			because("not now")
			p.shows("Rejected.")
			p.enter("Retry")
			p.shows("This deployment waits for approval")
		}
	}
	p.enter("Approve")
	p.enter("Approve anyway") // the rejected layer is on hold
	p.shows("This is what production serves")
	p.enter("Go to production")
	p.enter("Pause")
	because("the census")
	p.shows("Paused by")
	c.Repo.AddLayer("production", "canals")
	c.CLI("deployment", "approve", waiting(t, c)).Expect(t, 0)
	p.enter("Cancel deployment")
	p.shows("production keeps serving its current version")
	because("not today")
	p.shows("Cancelled.")
	p.enter("Resume")
	p.shows("New commits are deployed again.")
	p.enter("Sync now")
	p.shows("The leader looks at Git now.")
	p.enter("Roll back")
	because("the lakes are wrong")
	p.shows("The rollback has started.")
	p.shows("a rollback by")
}

// tabTo moves the focus with the tab key until the element with this text has it.
func (p *page) tabTo(text string) {
	p.t.Helper()
	p.await(fmt.Sprintf("%q to go to", text), `[...document.querySelectorAll('a, button')].some(e => e.textContent.trim() === `+quote(text)+` && !e.disabled)`)
	p.tabUntil(quote(text), "document.activeElement?.textContent.trim() === "+quote(text))
}

// tabUntil presses the tab key until a JavaScript expression is true.
func (p *page) tabUntil(what, expression string) {
	p.t.Helper()
	for range 120 {
		p.do(chromedp.KeyEvent(kb.Tab))
		if evaluate[bool](p, expression) {
			return
		}
	}
	p.t.Fatalf("the keyboard does not reach %s", what)
}

// Every control has a name, and the contrast of every text is high enough, in light and in dark mode.
func TestLabelsAndContrast(t *testing.T) {
	c := startApproved(t, 1)
	c.Repo.AddLayer("production", "rivers")
	p := openBrowser(t)
	for path, whole := range map[string]string{
		"/ui/": "approvals given", "/ui/deployments": "Add layer rivers", "/ui/deployments/" + waiting(t, c): "Audit",
		"/ui/environments/production": "Served", "/ui/layers": "World Cities", "/ui/layers/production/cities": "Features",
		"/ui/cluster": "Applied index", "/ui/audit": "Reason", "/ui/nothing": "no such page",
	} {
		p.open(address(c.Nodes[0]) + path)
		p.shows(whole)
		if unnamed := evaluate[[]string](p, nameless); len(unnamed) > 0 {
			t.Errorf("%s: without a name are %q", path, unnamed)
		}
		for _, scheme := range []string{"light", "dark"} {
			evaluate[any](p, "document.documentElement.style.colorScheme = "+quote(scheme))
			if faint := evaluate[[]string](p, faintText); len(faint) > 0 {
				t.Errorf("%s, %s: too little contrast: %q", path, scheme, faint)
			}
		}
	}
}

// nameless finds the controls for which a screen reader has no name.
const nameless = `[...document.querySelectorAll('button, a, input, select, textarea, canvas')].filter(e =>
	!(e.textContent.trim() || e.getAttribute('aria-label') || e.title || e.closest('label')?.textContent.trim())).map(e => e.outerHTML)`

// faintText finds texts whose contrast with the background is below 4.5 to 1 (WCAG 2.2, 1.4.3).
const faintText = `(() => {
	const canvas = document.createElement('canvas').getContext('2d', { willReadFrequently: true });
	const rgba = (colour) => { canvas.clearRect(0, 0, 1, 1); canvas.fillStyle = colour; canvas.fillRect(0, 0, 1, 1); return canvas.getImageData(0, 0, 1, 1).data; };
	const light = ([r, g, b]) => [r, g, b].map((v) => v / 255).map((v) => (v <= 0.04045 ? v / 12.92 : ((v + 0.055) / 1.055) ** 2.4)).reduce((sum, v, i) => sum + v * [0.2126, 0.7152, 0.0722][i], 0);
	const behind = (e) => { for (; e; e = e.parentElement) { const c = rgba(getComputedStyle(e).backgroundColor); if (c[3] > 200) return c; } return [255, 255, 255]; };
	const faint = new Set();
	const walk = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
	for (let node; (node = walk.nextNode());) {
		const e = node.parentElement;
		if (!node.data.trim() || e.offsetParent === null || e.closest(':disabled, noscript, script, .skip')) continue;
		const [a, b] = [light(rgba(getComputedStyle(e).color)), light(behind(e))];
		if ((Math.max(a, b) + 0.05) / (Math.min(a, b) + 0.05) < 4.5) faint.add(node.data.trim().slice(0, 40));
	}
	return [...faint];
})()`
