//go:build unix

package rolling

import (
	"errors"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm/bundle"
	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// In a mixed cluster, a follower of each build catches up from the snapshot of a leader of the other.
func TestSnapshotsPassBetweenBuilds(t *testing.T) {
	const erased, installed = "removed data files erased", "Installed remote snapshot"
	c := harness.Start(t, harness.Options{
		Program: released.Binary(t, released.Newest), PollSeconds: 3600,
		Adjust: func(_ *harness.Node, settings harness.Section) {
			settings["Logging"] = harness.Section{"LogLevel": harness.Section{"Default": "Debug"}} // for Raft's own messages
		},
	})
	old, current := c.Nodes[0], c.Nodes[1]
	current.Stop()
	current.Use(harness.Binary(t))
	current.Start()
	current.AwaitReady()

	for _, pair := range [][2]*harness.Node{{old, current}, {current, old}} {
		leader, follower := pair[0], pair[1]
		c.TransferLeader(c.Others(leader, follower)[0])
		follower.Stop()
		erasures, installs := strings.Count(leader.Log(), erased), strings.Count(follower.Log(), installed)
		// An erasure replaces the log with a snapshot, even if no node has the file.
		leader.CLI("data", "remove", bundle.Digest([]byte(leader.ID)), "--reason", "test", "--async").Expect(t, 0)
		harness.Eventually(t, harness.StartWithin, func() error {
			if strings.Count(leader.Log(), erased) == erasures {
				return errors.New("the log is not compacted yet")
			}
			return nil
		})
		c.TransferLeader(leader) // the earlier leader still has a request pending that would bring the entries

		follower.Start()
		follower.AwaitReady()
		c.AwaitEqualStates()
		if strings.Count(follower.Log(), installed) == installs {
			t.Errorf("%s has caught up without a snapshot of %s", follower.ID, leader.ID)
		}
	}
}
