//go:build linux

package data_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/compat/data"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// Nothing that 0.4.0 made private becomes public through the upgrade, a rollback to one of its versions, or a restore
// of its backup.
func TestNothingBecomesPublicAcrossTheUpgrade(t *testing.T) {
	t.Parallel()
	for _, back := range []string{"rollback", "deployment and rollback", "restore"} {
		t.Run(back, func(t *testing.T) {
			c := data.Open(t, data.Narrowed)
			start(c)
			finishUpgrade(t, c)
			c.CLI("environment", "sync", "production").Expect(t, 0)
			if e := c.AwaitSettled("production"); e.GetActivationIndex() != 2 || len(e.GetWaiting()) > 0 {
				t.Fatalf("the upgrade deploys something: %v", e)
			}
			wantReleasedFeatures(t, c, data.Narrowed)
			open := deploymentOf(t, c, c.Repo.Git("rev-parse", "HEAD~"))

			switch back {
			case "restore":
				backup := filepath.Join(c.Dir, data.OpenBackup)
				wantOutput(t, c.CLI("cluster", "snapshot", "restore", backup, "--reason", "a test", "--yes"), 0,
					"production: the backup's policy weakens minimumApprovers")
			case "deployment and rollback":
				const file = "environments/production/layers/all.yaml"
				withoutWhole, _, _ := strings.Cut(c.Repo.Git("show", "HEAD:"+file), "      - { id: homes-all")
				c.Repo.Write(file, withoutWhole)
				deploy(t, c, "Remove the private layer", "ada", "bob")
				wantReleasedFeatures(t, c, data.Narrowed)
				fallthrough
			default:
				wantOutput(t, c.CLI("deployment", "rollback", "-e", "production", "--to", open, "--reason", "a test"), 0,
					"kept private", "homes, wells")
			}
			wantPublicLayers(t, c, "trails")
		})
	}
}

// I24: a rollback to a version that 0.4.0 stored without a policy keeps the policy in effect.
func TestRollbackAfterTheUpgradeKeepsThePolicy(t *testing.T) {
	t.Parallel()
	c := data.Open(t, data.Narrowed)
	start(c)
	finishUpgrade(t, c)
	strict := c.Repo.Git("rev-parse", "HEAD")
	rollback := []string{"deployment", "rollback", "-e", "production", "--from", deploymentOf(t, c, strict), "--reason", "a test"}
	wantOutput(t, c.CLI(rollback...), 0, "the stricter value of each field applies")
	wantOutput(t, c.CLI(rollback...), 1, "nothing was rolled back")
	wantOutput(t, c.CLI("environment", "show", "production"), 0,
		"repository, commit "+strict[:7], "A rollback retained it", "minimumApprovers 2")
	wantOutput(t, c.CLI("settings", "show"), 0, "production.minimumApprovers 1 (overruled by the repository: 2)")
}

func wantPublicLayers(t *testing.T, c *harness.Cluster, want ...string) {
	t.Helper()
	harness.Eventually(t, harness.DeployWithin, func() error {
		got, err := c.Nodes[0].Collections(t.Context(), "production")
		if err == nil && !slices.Equal(got, want) {
			err = fmt.Errorf("the public reads %q, want %q", got, want)
		}
		return err
	})
}

// deploymentOf returns the id of a commit's deployment in production.
func deploymentOf(t *testing.T, c *harness.Cluster, commit string) string {
	t.Helper()
	deployments, err := c.Deployments("production")
	for _, d := range deployments {
		if d.GetCommit() == commit {
			return d.GetId()
		}
	}
	t.Fatalf("%s has no deployment: %v", commit, err)
	return ""
}

// deploy commits the working tree, approves it in production, and waits until it is served.
func deploy(t *testing.T, c *harness.Cluster, message string, approvers ...string) {
	t.Helper()
	commit := c.Repo.Commit(message)
	c.CLI("environment", "sync", "production").Expect(t, 0)
	for _, approver := range approvers {
		c.CLI("deployment", "approve", "-e", "production", "--commit", commit, "--approver", approver, "--async").Expect(t, 0)
	}
	c.AwaitServed("production", commit)
	c.AwaitSettled("production")
}

// wantOutput checks the exit code of a command, and that it prints some texts, wherever their lines break.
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
