//go:build linux

package data_test

import (
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/test/compat/data"
)

// The timed pause and the rollback request that 0.10.0 stored survive the upgrade.
func TestIncidentOfTheReleasedBuildContinues(t *testing.T) {
	t.Parallel()
	c := data.Open(t, data.Incident)
	c.Nodes[0].Start()
	c.AwaitReady()
	c.Leader()
	state := c.ReplicatedState()

	pause := state.Environment("development").Pause
	if pause == nil || time.UnixMilli(pause.Until).UTC().Format(time.RFC3339) != data.PauseEnd {
		t.Errorf("the pause is %+v, want one until %s", pause, data.PauseEnd)
	}

	rollback := state.Environment("staging").Operation
	if rollback == nil || !rollback.Gated {
		t.Fatalf("the operation is %+v, want a rollback that awaits approval", rollback)
	}
	c.CLI("deployment", "approve", rollback.DeploymentID, "--approver", "reviewer").Expect(t, 0)
	c.AwaitServed("staging", c.Repo.Git("rev-list", "--max-parents=0", "HEAD")[:40])
}

// 0.10.0 has left a hold on the served version, which must not make the next rollback skip it (I35).
func TestRollbackAfterTheUpgradeIgnoresTheHoldOfARejectedRevert(t *testing.T) {
	t.Parallel()
	c := data.Open(t, data.Incident)
	c.Nodes[0].Start()
	c.AwaitReady()
	c.Leader()
	recorded := recordedState(t, data.Incident)
	good := recorded.Environment("production").Active
	if hold := recorded.Hold("production", good.Digest); hold == nil || hold.Reason != "rejected" {
		t.Fatalf("the recorded hold on the served version is %+v, so this test would prove nothing", hold)
	}
	bad := c.Repo.AddLayer("production", "mistake")
	c.CLI("environment", "sync", "production").Expect(t, 0)
	c.CLI("deployment", "approve", "-e", "production", "--commit", bad, "--approver", "reviewer").Expect(t, 0)
	c.AwaitServed("production", bad)
	c.AwaitHealthy()
	c.CLI("cluster", "finish-upgrade").Expect(t, 0)
	c.CLI("deployment", "rollback", "-e", "production", "--approver", "operator", "--reason", "a mistake").Expect(t, 0)
	if active := c.ReplicatedState().Environment("production").Active; active.Digest != good.Digest {
		t.Errorf("the rollback serves %s, want %s", active.DeploymentID, good.DeploymentID)
	}
}
