package acceptance

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// change has the fields of `honua settings apply -o json` that scripts need.
type change struct {
	Applied bool `json:"applied"`
	Changes []struct{ Key, Before, After string }
}

// An admin adds an environment to the whole cluster with a file that no node was started with, and removes another one.
// The nodes' own files do not undo this, and both changes are in the audit (I16).
func TestSettingsOfTheClusterAreAppliedFromAFile(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{Environments: []string{development}})
	c.Repo.WriteSources("staging", "cities.geojson")
	commit := c.Repo.AddLayer("staging", "roads")
	both := settingsFile(t, c, development, "staging")

	var plan change
	c.CLI("settings", "apply", both, "--dry-run", "--exit-code", "-o", "json").Expect(t, 2).Decode(t, &plan)
	if plan.Applied || len(plan.Changes) == 0 || !strings.HasPrefix(plan.Changes[0].Key, "gitOps.deploymentPolicies.staging.") {
		t.Fatalf("%+v", plan)
	}
	c.CLI("settings", "apply", both, "--reason", "a second environment").Expect(t, 0)
	c.AwaitServed("staging", commit)
	c.CLI("settings", "apply", both, "--exit-code").Expect(t, 0) // nothing changes any more
	// Once the leader has recorded the nodes' settings files, an outdated file causes no warning.
	harness.Eventually(t, harness.StartWithin, func() error {
		if status := c.CLI("cluster", "status").Expect(t, 0).Out; strings.Contains(status, "settings") {
			return fmt.Errorf("cluster status mentions the settings:\n%s", status)
		}
		r, err := c.Nodes[0].Get(t.Context(), "/health/ready")
		if err != nil {
			return err
		}
		if r.Code != 200 || strings.Contains(string(r.Body), "settings") {
			return fmt.Errorf("readiness: %d %s", r.Code, r.Body)
		}
		return nil
	})

	c.Leader().Kill()
	for _, node := range c.Nodes {
		if !node.Running() {
			node.Start()
		}
	}
	c.AwaitReady()
	var shown struct {
		GitOps struct{ Environments map[string]any }
	}
	c.CLI("settings", "show", "-o", "json").Expect(t, 0).Decode(t, &shown)
	if len(shown.GitOps.Environments) != 2 {
		t.Fatalf("the nodes' own files undid the change: %+v", shown)
	}

	c.CLI("settings", "apply", settingsFile(t, c, development), "--reason", "back to one").Expect(t, 0)
	c.CLI("environment", "pause", "staging", "--reason", "gone").Expect(t, 1)
	if audit := c.CLI("audit", "list").Expect(t, 0).Out; strings.Count(audit, "settings.set") != 2 {
		t.Fatalf("I16: not two changes on record:\n%s", audit)
	}
	c.AwaitEqualStates()
}

// settingsFile returns a copy of the first node's settings file with other environments.
func settingsFile(t *testing.T, c *harness.Cluster, environments ...string) string {
	t.Helper()
	content, err := os.ReadFile(c.Nodes[0].SettingsFile())
	if err != nil {
		t.Fatal(err)
	}
	var settings map[string]harness.Section
	if err := json.Unmarshal(content, &settings); err != nil {
		t.Fatal(err)
	}
	named := harness.Section{}
	for _, name := range environments {
		named[name] = harness.Section{}
	}
	settings["GitOps"]["Environments"] = named
	encoded, err := json.Marshal(settings)
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "appsettings.json")
	if err := os.WriteFile(path, encoded, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// awaitRecordedSettingsFiles waits until the leader has recorded the settings file of every node. The cluster
// detects edits by comparing a file with that record, so it does not apply an edit that was made earlier.
func awaitRecordedSettingsFiles(t *testing.T, c *harness.Cluster) {
	t.Helper()
	harness.Eventually(t, harness.StartWithin, func() error {
		state := c.ReplicatedState()
		for _, n := range c.Nodes {
			if state.SettingsFile(n.ID) == nil {
				return fmt.Errorf("the settings file of %s is not recorded", n.ID)
			}
		}
		return nil
	})
}
