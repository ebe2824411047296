//go:build unix && oldreleases

package rolling

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// awaiting returns the deployment of a commit once it awaits approval with a current plan.
func awaiting(t *testing.T, c *harness.Cluster, commit string) (found *pb.Deployment) {
	t.Helper()
	harness.Eventually(t, harness.DeployWithin, func() error {
		e, err := c.Environment("production")
		if err != nil {
			return err
		}
		for _, d := range e.GetWaiting() {
			if d.GetCommit() == commit && d.GetState() == pb.DeploymentState_DEPLOYMENT_STATE_AWAITING_APPROVAL && !d.GetPlanStale() {
				found = d
				return nil
			}
		}
		return fmt.Errorf("commit %s does not await approval: %v", commit, e)
	})
	return found
}

func wantOutput(t *testing.T, r harness.Result, code int, texts ...string) {
	t.Helper()
	r.Expect(t, code)
	out := strings.Join(strings.Fields(r.Out+r.Err), " ")
	for _, text := range texts {
		if !strings.Contains(out, text) {
			t.Errorf("%v lacks %q:\n%s%s", r.Args, text, r.Out, r.Err)
		}
	}
}

// A cluster of 0.5.0 is upgraded with a waiting approval, and then rolled back across a policy change.
func TestI24RollbackAfterAnUpgradeKeepsThePolicy(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{
		Program: released.Binary(t, released.Fifth), Environments: []string{"production"}, Unready: true,
		Policies: map[string]harness.Section{"production": {"RequiresApproval": true}},
	})
	approve := func(commit, who string) string {
		id := awaiting(t, c, commit).GetId()
		c.CLI("deployment", "approve", id, "--approver", who, "--async").Expect(t, 0)
		return id
	}
	rollback := func(args ...string) harness.Result {
		return c.CLI(append([]string{"deployment", "rollback", "-e", "production", "--reason", "test"}, args...)...)
	}
	first := approve(c.Repo.Commits()[0], "ada")
	c.AwaitServed("production", c.Repo.Commits()[0])
	backup := filepath.Join(t.TempDir(), "lenient.snap")
	c.CLI("cluster", "snapshot", "save", backup).Expect(t, 0)
	c.Repo.Write(".gitops/deployment-policy.yaml", "environments:\n  production: {minimumApprovers: 2}\n")
	strict := c.Repo.Commit("Require two approvers")
	second := approve(strict, "ada")
	c.AwaitServed("production", strict)
	draft := c.Repo.SetTitle("production", "Draft")
	approve(draft, "ada")
	wantOutput(t, rollback("--from", first), 1, "nothing was rolled back") // checked by the CLI

	for _, n := range c.Nodes {
		n.Stop()
		n.Use(harness.Binary(t))
		n.Start()
		n.AwaitReady()
	}
	wantOutput(t, rollback("--from", first), 1, "nothing was rolled back") // checked by the API
	wantOutput(t, rollback("--dry-run"), 0, "restores an earlier policy, which weakens minimumApprovers")
	c.CLI("cluster", "finish-upgrade").Expect(t, 0)
	if d := awaiting(t, c, draft); len(d.GetApprovals()) != 1 || d.GetRequiredApprovers() != 2 {
		t.Fatalf("the upgrade changed the waiting approval: %v", d)
	}

	wantOutput(t, rollback("--from", second), 0, "the current policy stays in effect", "Modified: - None")
	wantOutput(t, rollback("--from", second), 1, "nothing was rolled back")
	wantOutput(t, c.CLI("environment", "show", "production"), 0, "repository, commit "+strict[:7], "A rollback retained it", "minimumApprovers 2")
	wantOutput(t, c.CLI("settings", "show"), 0, "production.minimumApprovers 1 (overruled by the repository: 2)")
	approve(draft, "ada")
	if d := awaiting(t, c, draft); d.GetRequiredApprovers() != 2 || d.GetRisk() != pb.RiskLevel_RISK_LEVEL_LOW {
		t.Fatalf("a commit with the policy in effect: %v", d)
	}

	c.Repo.Git("rm", "-rq", ".gitops")
	lenient := c.Repo.Commit("Drop the policy")
	if d := awaiting(t, c, lenient); d.GetRequiredApprovers() != 2 || d.GetRisk() != pb.RiskLevel_RISK_LEVEL_CRITICAL {
		t.Fatalf("a commit with the active version's policy: %v", d)
	}
	restored := c.CLI("cluster", "snapshot", "restore", backup, "--reason", "test", "--yes")
	wantOutput(t, restored, 0, "production: the backup's policy weakens minimumApprovers")
	wantOutput(t, c.CLI("environment", "show", "production"), 0, "comes from the cluster's settings")
	c.AwaitEqualStates()
}
