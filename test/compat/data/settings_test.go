//go:build linux

package data_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/compat/data"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// 0.3.0 moved /ogc to an added environment at the next restart. Each node keeps what it served before its upgrade.
func TestUpgradeKeepsTheDefaultEnvironment(t *testing.T) {
	t.Parallel()
	c := data.Open(t, data.Extended)
	start(c)
	for id, want := range map[string]string{"node1": "staging", "node2": "development", "node3": "staging"} {
		if r, err := c.Node(id).Get(t.Context(), "/ogc"); !strings.Contains(string(r.Body), "Honua: "+want) {
			t.Errorf("%s serves %.80s at /ogc, want %s: %v", id, r.Body, want, err)
		}
	}
	c.AwaitEqualStates()
}

// The settings that were applied with 0.4.0 differ from the node's file, which has not changed since.
func TestUpgradeKeepsAppliedSettings(t *testing.T) {
	t.Parallel()
	c := data.Open(t, data.Narrowed)
	start(c)
	finishUpgrade(t, c)
	harness.Eventually(t, harness.DeployWithin, func() error {
		if status := c.CLI("status").Out; strings.Contains(status, "has overruled") {
			return fmt.Errorf("the node's file is not recorded yet:\n%s", status)
		}
		return nil
	})
	wantOutput(t, c.CLI("settings", "apply", c.Nodes[0].SettingsFile(), "--dry-run", "--exit-code"), 2,
		"gitOps.watcher.pollIntervalSeconds 1800 3600")
}

// I24: a rollback of 0.6.0 has retained the policy of the version that it undid.
func TestUpgradeKeepsARetainedPolicy(t *testing.T) {
	t.Parallel()
	c := data.Open(t, data.Watched)
	before := recordedState(t, data.Watched).Environment("production").Active
	start(c)
	finishUpgrade(t, c)
	wantOutput(t, c.CLI("environment", "show", "production"), 0, "A rollback retained it", "minimumApprovers 2")
	after := c.ReplicatedState().Environment("production").Active
	if after.DeploymentID != before.DeploymentID || after.Policy.Digest() != before.Policy.Digest() {
		t.Errorf("the upgrade changed %+v to %+v", before, after)
	}
}
