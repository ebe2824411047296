//go:build unix

package rolling

import (
	"errors"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// In a mixed cluster, a follower of each build catches up from the snapshot of a leader of the other.
func TestSnapshotsPassBetweenBuilds(t *testing.T) {
	const installed = "Installed remote snapshot"
	c := harness.Start(t, harness.Options{
		Program: released.Binary(t, released.Newest), PollSeconds: 3600,
		Adjust: func(_ *harness.Node, settings harness.Section) {
			settings["Logging"] = harness.Section{"LogLevel": harness.Section{"Default": "Debug"}} // for Raft's own messages
		},
	})
	old := c.Nodes[0]
	current := c.Nodes[1]
	current.Stop()
	current.Use(harness.Binary(t))
	current.Start()
	current.AwaitReady()

	for _, pair := range [][2]*harness.Node{{old, current}, {current, old}} {
		leader := pair[0]
		follower := pair[1]
		c.TransferLeader(leader)
		follower.Stop()
		installs := strings.Count(follower.Log(), installed)
		// The leader has a request pending for the follower, which may bring the entries of the first erasure.
		compact(t, leader, "first")
		compact(t, leader, "second")

		follower.Start()
		follower.AwaitReady()
		c.AwaitEqualStates()
		if strings.Count(follower.Log(), installed) == installs {
			t.Errorf("%s has caught up without a snapshot of %s", follower.ID, leader.ID)
		}
	}
}

// compact replaces a node's log with a snapshot. An erasure does that, even if no node has the file.
func compact(t *testing.T, node *harness.Node, file string) {
	t.Helper()
	const erased = "removed data files erased"
	before := strings.Count(node.Log(), erased)
	node.CLI("data", "remove", versioncodec.Digest([]byte(node.ID+file)), "--reason", "test", "--async").Expect(t, 0)
	harness.Eventually(t, harness.StartWithin, func() error {
		if strings.Count(node.Log(), erased) == before {
			return errors.New("the log is not compacted yet")
		}
		return nil
	})
}
