//go:build linux

package main

import (
	"testing"

	"github.com/honua-io/honua-gitops/test/compat/data"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// tails starts the cluster of data.Tails, with node1 as its leader.
func tails(t testing.TB) *harness.Cluster {
	options := data.Options(data.Tails)
	options.Idle = false
	options.PollSeconds = hourly
	options.Adjust = func(_ *harness.Node, settings harness.Section) {
		// The leader must outlast its last follower long enough to store one more entry.
		settings["Cluster"].(harness.Section)["RaftMultiplier"] = 5
	}
	c := harness.Start(t, options)
	c.Repo.WriteCities(development, "Aosta", 10)
	c.AwaitServed(development, propose(t, c, "Keep the data in the repository"))
	c.AwaitSettled(development)
	c.TransferLeader(c.Node("node1"))
	c.AwaitHealthy()
	c.AwaitEqualStates()
	return c
}

// killInTurn kills the nodes one after another, with a write before each of the last two.
func killInTurn(t testing.TB, c *harness.Cluster) {
	leader := c.Node("node1")
	createToken := func(identity string) harness.Result {
		return leader.CLI("token", "create", "--identity", identity, "--role", "viewer", "--timeout", "5s")
	}
	c.Node("node3").Kill()
	createToken(data.Acknowledged).Expect(t, 0)
	c.Node("node2").Kill()
	const unknownOutcome = 6
	createToken(data.Uncommitted).Expect(t, unknownOutcome)
	leader.Kill()
}
