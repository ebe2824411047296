//go:build system && slow

package browser

import (
	"fmt"
	"sync"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// showsColumn waits until the cells that match a selector have these texts, separated by commas.
func (p *page) showsColumn(selector, texts string) {
	p.t.Helper()
	p.await(texts, fmt.Sprintf("[...document.querySelectorAll(%s)].map(e => e.textContent).join() === %s", quote(selector), quote(texts)))
}

func TestClusterPageExplainsFailovers(t *testing.T) {
	c := harness.Start(t, harness.Options{})
	victim := c.Nodes[0]
	p := openBrowser(t)
	p.open(address(c.Nodes[2]) + "/ui/cluster")
	const newestCause = "tr:first-child td[data-label=Cause] code"
	lead := func() {
		c.AwaitHealthy()
		c.TransferLeader(victim)
		p.showsColumn("td[data-label=Role]", "leader,follower,follower")
	}

	lead()
	victim.Kill()
	p.showsColumn(newestCause, "exited")
	victim.Start()

	lead()
	victim.Stop()
	p.showsColumn(newestCause, "shutdown")
	victim.Start()

	lead()
	resume := sync.OnceFunc(c.Freeze(victim))
	defer resume()
	p.showsColumn(newestCause, "silent")
	resume()
	p.showsColumn(newestCause, "paused")
	p.showsColumn("tr:first-child td[data-label=From]", victim.ID)
}

func TestConsoleDoesNotShowALostNodeAsHealthy(t *testing.T) {
	c := harness.Start(t, harness.Options{Nodes: 1})
	node := c.Nodes[0]
	p := openBrowser(t)
	p.open(address(node) + "/ui/cluster")
	const stateAndRole = "td[data-label=State], td[data-label=Role]"
	p.showsColumn(stateAndRole, "Healthy,leader")

	resume := sync.OnceFunc(c.Freeze(node)) // the connection stays open
	defer resume()
	p.showsColumn(stateAndRole, "Unknown,unknown")
	resume()
	p.showsColumn(stateAndRole, "Healthy,leader")

	node.Kill()
	p.showsColumn(stateAndRole, "Unknown,unknown")
	p.press("Overview")
	p.showsColumn(".card header .badge, .nodes li.tone-none span", "Unknown,state unknown")
}
