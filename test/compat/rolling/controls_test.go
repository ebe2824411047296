//go:build unix && oldreleases

package rolling

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// A cluster of 0.6.0 has applied settings, and a rollback has left it a weaker policy than its version's.
func TestI24UpgradeChangesNeitherARetainedPolicyNorAppliedSettings(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{
		Program: released.Binary(t, released.Sixth), Nodes: 1, Environments: []string{"production"}, Unready: true,
		Policies: map[string]harness.Section{"production": {"RequiresApproval": true}},
	})
	node := c.Nodes[0]
	deploy := func(commit string, approvers ...string) {
		id := awaiting(t, c, commit).GetId()
		for _, who := range approvers {
			c.CLI("deployment", "approve", id, "--approver", who, "--async").Expect(t, 0)
		}
		c.AwaitServed("production", commit)
	}
	deploy(c.Repo.Commits()[0], "ada")
	c.Repo.Write(".gitops/deployment-policy.yaml", "environments:\n  production: {minimumApprovers: 2, afterRollback: auto}\n")
	deploy(c.Repo.Commit("Require two approvers"), "ada")
	c.Repo.Git("rm", "-rq", ".gitops")
	deploy(c.Repo.Commit("Delete the policy"), "ada", "bob")
	c.CLI("deployment", "rollback", "-e", "production", "--reason", "test").Expect(t, 0)
	own, err := os.ReadFile(node.SettingsFile())
	if err != nil {
		t.Fatal(err)
	}
	applied := filepath.Join(t.TempDir(), "settings.json")
	edited := strings.Replace(string(own), `"RequiresApproval"`, `"ForbidAuthorApproval": true, "RequiresApproval"`, 1)
	if err := os.WriteFile(applied, []byte(edited), 0o600); err != nil {
		t.Fatal(err)
	}
	wantOutput(t, c.CLI("settings", "apply", applied), 0, "forbidAuthorApproval")
	before := c.AwaitSettled("production")

	node.Stop()
	node.Use(harness.Binary(t))
	node.Start()
	c.AwaitServed("production", before.GetDeployedCommit())
	wantOutput(t, c.CLI("status", "--exit-code"), 2, "weaker than the active version's in minimumApprovers", "has overruled the settings file")
	c.CLI("cluster", "finish-upgrade").Expect(t, 0)
	harness.Eventually(t, harness.DeployWithin, func() error {
		if status := c.CLI("status").Out; strings.Contains(status, "has overruled") {
			return fmt.Errorf("the node's file is not recorded yet:\n%s", status)
		}
		return nil
	})
	wantOutput(t, c.CLI("settings", "apply", applied, "--dry-run", "--exit-code"), 0, "nothing changes")
	wantOutput(t, c.CLI("status", "-o", "json"), 0, "policy_differs")
	after := c.AwaitSettled("production")
	if !after.GetPolicy().GetRetained() || after.GetPolicyDigest() != before.GetPolicyDigest() || after.GetActivationIndex() != before.GetActivationIndex() {
		t.Errorf("the upgrade changed %v to %v", before, after)
	}
}

// A script repeats a rollback with its request id: through a node of 0.5.0, and after that node's upgrade.
func TestI3RepeatedRollbackGetsItsFirstResultAcrossAnUpgrade(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{Program: released.Binary(t, released.Fifth), Nodes: 1, Environments: []string{"development"}})
	c.AwaitServed("development", c.Repo.Commits()[0])
	from := c.AwaitServed("development", c.Repo.SetTitle("development", "Second")).GetActiveDeploymentId()
	id := client.NewRequestID(time.Now())
	rollback := func() {
		t.Helper()
		c.CLI("deployment", "rollback", "-e", "development", "--from", from, "--reason", "test", "--request-id", id).Expect(t, 0)
	}
	rollback()
	rollback()
	c.Nodes[0].Stop()
	c.Nodes[0].Use(harness.Binary(t))
	c.Nodes[0].Start()
	c.AwaitSettled("development")
	rollback()
	c.CLI("cluster", "finish-upgrade").Expect(t, 0)
	rollback()
	if e := c.AwaitSettled("development"); e.GetActivationIndex() != 3 {
		t.Errorf("%d activations, want two deployments and one rollback", e.GetActivationIndex())
	}
}
