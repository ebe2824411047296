//go:build system && slow

package browser

import (
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// The page of a commit decides for the environments that are ticked, and for no others.
func TestACommitIsRejectedInOneEnvironment(t *testing.T) {
	policies := map[string]harness.Section{"north": approved["production"], "production": approved["production"]}
	c := harness.Start(t, harness.Options{Nodes: 1, Environments: []string{"north", "production"}, Policies: policies, Unready: true})
	p := openBrowser(t)
	p.open(address(c.Nodes[0]) + "/ui/commits/" + c.Repo.Commits()[0])
	p.shows("Approve in 2 environments")
	evaluate[any](p, `document.querySelector('[aria-label="Decide for production"]').click()`)
	p.shows("Approve in 1 environment")
	p.press("Reject")
	p.fill("Reason", "not in the north")
	p.press("Reject")
	p.await("the rejection", `/north.*Rejected/s.test(document.querySelector('.states li').innerText)`)
	p.shows("Awaiting approval in 1 environment.")
	evaluate[any](p, `document.querySelector('[aria-label="Decide for production"]').click()`)
	p.press("Approve in 1 environment")
	c.AwaitServed("production", c.Repo.Commits()[0])
}
