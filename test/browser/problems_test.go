//go:build system && slow

package browser

import (
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

func TestADeadNodeComesBeforeOneEntryForGit(t *testing.T) {
	c := harness.Start(t, harness.Options{Environments: []string{"development", "staging"}})
	p := openBrowser(t)
	c.Repo.Hide()
	c.Nodes[2].Kill()
	p.open(address(c.Nodes[0]) + "/ui/")
	p.await("the node and Git, with remedies", `(() => {
		const entries = [...document.querySelectorAll('.attention li')].map(e => e.innerText);
		return entries.length === 2 && ['node3', 'start it'].every(part => entries[0].includes(part))
			&& ['development', 'staging', 'honua config check'].every(part => entries[1].includes(part));
	})()`)
}
