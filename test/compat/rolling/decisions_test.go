//go:build unix

package rolling

import (
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// After the upgrade, a revert has the files of the rollback's target in a newer dialect, and so under another digest.
func TestReleasedCLIRollsBackAndResumesAfterTheUpgrade(t *testing.T) {
	const env = "development"
	old := released.Binary(t, released.Newest)
	c := harness.Start(t, harness.Options{
		Nodes: 1, Program: old, PollSeconds: 3600, Policies: map[string]harness.Section{env: {"RollbackRequiresApproval": true}},
	})
	node := c.Nodes[0]
	oldCLI := func(args ...string) {
		t.Helper()
		c.CLIOf(old, args...).Expect(t, 0)
	}
	c.Repo.WriteCities(env, "Good", 3) // only a version with data files gets the newest dialect
	good := c.Repo.Commit("Keep the data in the repository")
	oldCLI("environment", "sync", env)
	c.AwaitServed(env, good)
	bad := c.Repo.AddLayer(env, "mistake")
	oldCLI("environment", "sync", env)
	id := c.AwaitServed(env, bad).GetActiveDeploymentId()
	oldCLI("environment", "pause", env, "--reason", "an incident")

	node.Stop()
	node.Use(harness.Binary(t))
	node.Start()
	c.AwaitHealthy()
	c.CLI("cluster", "finish-upgrade").Expect(t, 0)
	c.Repo.Git("revert", "--no-commit", bad)
	c.Repo.Commit("Revert the mistake")
	c.CLI("environment", "sync", env).Expect(t, 0)
	waiting := c.ReplicatedState().Environment(env).Waiting
	if len(waiting) != 1 {
		t.Fatalf("%q wait, want the revert", waiting)
	}

	oldCLI("deployment", "rollback", "-e", env, "--reason", "wrong", "--async")
	oldCLI("deployment", "approve", id)
	served := c.AwaitServed(env, good)
	c.AwaitSettled(env)
	revert := c.ReplicatedState().Deployment(waiting[0])
	if revert.Digest == served.GetActiveDigest() {
		t.Error("the revert has the target's digest, so this test proves nothing")
	}
	c.CLI("environment", "sync", env).Expect(t, 0)
	if left := c.ReplicatedState().Environment(env).Waiting; revert.State != fsm.Superseded || len(left) > 0 {
		t.Errorf("the revert is %s, and %q wait", revert.State, left)
	}

	oldCLI("environment", "resume", env)
	if pause := c.ReplicatedState().Environment(env).Pause; pause != nil {
		t.Errorf("the pause stays: %+v", pause)
	}
}

// A script repeats a rollback with its request id: through a node of the latest release, and after that node's upgrade.
func TestI3RepeatedRollbackGetsItsFirstResultAcrossAnUpgrade(t *testing.T) {
	const env = "development"
	c := harness.Start(t, harness.Options{Program: released.Binary(t, released.Newest), Nodes: 1, Environments: []string{env}})
	c.AwaitServed(env, c.Repo.Commits()[0])
	from := c.AwaitServed(env, c.Repo.SetTitle(env, "Second")).GetActiveDeploymentId()
	id := client.NewRequestID(time.Now())
	rollback := func() {
		t.Helper()
		c.CLI("deployment", "rollback", "-e", env, "--from", from, "--reason", "test", "--request-id", id).Expect(t, 0)
	}
	rollback()
	rollback()

	node := c.Nodes[0]
	node.Stop()
	node.Use(harness.Binary(t))
	node.Start()
	c.AwaitSettled(env)
	rollback()
	c.CLI("cluster", "finish-upgrade").Expect(t, 0)
	rollback()
	if e := c.AwaitSettled(env); e.GetActivationIndex() != 3 {
		t.Errorf("%d activations, want two deployments and one rollback", e.GetActivationIndex())
	}
}
