//go:build oldreleases

package acceptance

import (
	"errors"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// The last release moved /ogc to an added environment at the next restart. Each node keeps what it served before its upgrade.
func TestUpgradeKeepsTheDefaultEnvironment(t *testing.T) {
	t.Parallel()
	free := harness.Section{"RequiresApproval": false}
	c := harness.Start(t, harness.Options{
		Program: released.Binary(t, released.Third), Environments: []string{"live"}, Policies: map[string]harness.Section{"live": free, "draft": free},
	})
	c.Repo.WriteMetadata("draft", harness.Layer{ID: "cities", Title: "Cities", Source: "files"})
	c.Repo.WriteSources("draft", "cities.geojson")
	commit := c.Repo.Commit("Add an environment")
	for _, n := range c.Nodes {
		addEnvironments(t, n, "draft", "test")
	}
	c.CLI("settings", "apply", c.Nodes[0].SettingsFile(), "--reason", "more environments").Expect(t, 0)
	c.AwaitServed("draft", commit)
	c.Nodes[1].Stop()
	c.Nodes[1].Start()
	c.Nodes[1].AwaitReady()
	for i, want := range []string{"live", "draft", "live"} {
		n := c.Nodes[i]
		check := func(when string) {
			if r, err := n.Get(t.Context(), "/ogc"); !strings.Contains(string(r.Body), "Honua: "+want) {
				t.Errorf("%s its upgrade, %s serves %.80s at /ogc, %v", when, n.ID, r.Body, err)
			}
		}
		check("before")
		n.Stop()
		n.Use(harness.Binary(t))
		n.Start()
		n.AwaitReady()
		check("after")
		harness.Eventually(t, harness.DeployWithin, func() error { // the cluster follows the files once the second node's is on record
			if audit := c.CLI("audit", "export").Out; strings.Count(audit, "settings.set") < 2 {
				return errors.New(audit)
			}
			return nil
		})
		c.AwaitEqualStates()
	}
}
