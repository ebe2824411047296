//go:build system && slow

package browser

import (
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// Browsers allow only six connections to a server over HTTP/1.1, and a stream keeps one open permanently. Eight tabs
// must work nevertheless.
func TestEightTabs(t *testing.T) {
	c := harness.Start(t, harness.Options{Nodes: 1})
	first := openBrowser(t)
	tabs := []*page{first}
	for len(tabs) < 8 {
		tabs = append(tabs, first.tab())
	}
	for _, p := range tabs {
		p.open(address(c.Nodes[0]) + "/ui/environments/development")
		p.shows("Healthy")
	}
	commit := c.Repo.SetTitle("development", "Another title")
	for _, p := range tabs {
		p.shows(commit[:7])
	}
}
