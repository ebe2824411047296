//go:build linux

package main

import (
	"testing"

	"github.com/honua-io/honua-gitops/test/compat/data"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// incident starts a one-node cluster in the state that data.Incident describes.
func incident(t testing.TB) *harness.Cluster {
	c := harness.Start(t, recordingOptions(data.Incident))
	first := c.Repo.Commits()[0]
	c.AwaitServed(development, first)
	c.AwaitServed(staging, first)
	approve(t, c, first)

	for _, layer := range []string{"rivers", "lakes", "roads"} {
		approve(t, c, commit(t, c, production, layer))
	}
	c.Repo.Git("revert", "--no-commit", "HEAD")
	revert := c.Repo.Commit("Revert the roads")
	c.CLI("environment", "sync", production).Expect(t, 0)
	awaiting(t, c, revert)
	c.CLI("deployment", "rollback", "-e", production, "--approver", "operator", "--reason", "the roads are wrong").Expect(t, 0)
	waiting := awaiting(t, c, revert)
	c.CLI("deployment", "reject", waiting.GetId(), "--approver", "operator", "--reason", "already rolled back").Expect(t, 0)

	requestRollback(t, c)
	c.CLI("environment", "pause", development, "--until", data.PauseEnd, "--reason", "a change of the network").Expect(t, 0)
	return c
}

// requestRollback deploys the layer "trails" to staging, and leaves its rollback awaiting approval.
func requestRollback(t testing.TB, c *harness.Cluster) {
	c.AwaitServed(staging, commit(t, c, staging, "trails"))
	c.AwaitSettled(staging)
	c.CLI("deployment", "rollback", "-e", staging, "--async", "--approver", "operator", "--reason", "the trails are wrong").Expect(t, 0)
}
