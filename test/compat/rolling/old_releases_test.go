//go:build unix && oldreleases

package rolling

import (
	"testing"

	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// A cluster of 0.4.0 and this build replaces a killed leader of either build (I14). It waits for the timeouts,
// because the fast path needs a format that the release does not know.
func TestMixedClusterFailsOver(t *testing.T) {
	c := harness.Start(t, harness.Options{Program: released.Binary(t, released.Fourth), PollSeconds: 3600})
	upgraded := c.Nodes[:2]
	for _, n := range upgraded {
		n.Stop()
		n.Use(harness.Binary(t))
		n.Start()
		n.AwaitReady()
	}
	for _, leader := range c.Nodes {
		c.TransferLeader(leader)
		leader.Kill()
		c.CLI("environment", "pause", "development", "--reason", "after "+leader.ID).Expect(t, 0)
		c.CLI("environment", "resume", "development").Expect(t, 0)
		for _, n := range upgraded {
			if n == leader {
				continue
			}
			if count, err := n.Metric(t.Context(), "honua_raft_fast_failovers_total"); err != nil || count > 0 {
				t.Errorf("%s took the fast path %v times: %v", n.ID, count, err)
			}
		}
		leader.Start()
		leader.AwaitReady()
		c.AwaitEqualStates()
	}
}

func TestUpgradeFromOldReleasesAndBack(t *testing.T) {
	for _, commit := range released.Old() {
		t.Run(commit[:7], func(t *testing.T) { upgradeAndBack(t, released.Binary(t, commit)) })
	}
}
