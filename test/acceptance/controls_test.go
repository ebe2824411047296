package acceptance

import (
	"fmt"
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/logtext"
)

// wantTexts fails the test unless a command succeeded and printed all texts.
func wantTexts(t *testing.T, r harness.Result, texts ...string) {
	t.Helper()
	r.Expect(t, 0)
	out := strings.Join(strings.Fields(r.Out+r.Err), " ")
	for _, text := range texts {
		if !strings.Contains(out, text) {
			t.Errorf("%v lacks %q:\n%s%s", r.Args, text, r.Out, r.Err)
		}
	}
}

// approveCommit approves the deployment of a commit to production, and returns its id.
func approveCommit(t *testing.T, c *harness.Cluster, commit string, approvers ...string) string {
	t.Helper()
	id := awaitState(t, c, production, commit, "AwaitingApproval").ID
	for _, approver := range approvers {
		c.CLI("deployment", "approve", id, "--approver", approver, "--async").Expect(t, 0)
	}
	return id
}

// startWithApprovals returns one node that serves the first commit, in which production needs approval.
func startWithApprovals(t *testing.T, environments ...string) *harness.Cluster {
	t.Helper()
	c := harness.Start(t, harness.Options{
		Nodes: 1, Environments: environments, Unready: true, Policies: map[string]harness.Section{production: {"RequiresApproval": true}},
	})
	approveCommit(t, c, c.Repo.Commits()[0], "ada")
	c.AwaitServed(production, c.Repo.Commits()[0])
	return c
}

func TestI24RollbackRestoresTheControlsOfADeletedPolicy(t *testing.T) {
	t.Parallel()
	c := startWithApprovals(t, production)
	c.Repo.Write(".gitops/deployment-policy.yaml", "environments:\n  production: {minimumApprovers: 2, afterRollback: auto}\n")
	strict := c.Repo.Commit("Require two approvers")
	approveCommit(t, c, strict, "ada")
	c.AwaitServed(production, strict)
	c.Repo.Git("rm", "-rq", ".gitops")
	mistake := c.Repo.Commit("Delete the policy")
	approveCommit(t, c, mistake, "ada", "bob")
	c.AwaitServed(production, mistake)

	rollback := c.CLI("deployment", "rollback", "-e", production, "--reason", "bring the policy back")
	wantTexts(t, rollback, "the stricter value of each field applies", "weakens afterRollback")
	wantTexts(t, c.CLI("environment", "show", production), "minimumApprovers 2", `afterRollback "approve"`)
	if status := c.CLI("status", "-o", "json").Expect(t, 0).Out; strings.Contains(status, "policy_differs") {
		t.Errorf("all controls are restored:\n%s", status)
	}
}

func TestWaitingDeploymentsExplainThemselves(t *testing.T) {
	t.Parallel()
	c := startWithApprovals(t, production, development)
	c.Repo.WriteCities(development, "Draft", 3)
	c.Repo.WriteCities(production, "Draft", 3)
	draft := c.Repo.Commit("Publish a draft everywhere")
	c.AwaitServed(development, draft)
	id := awaitState(t, c, production, draft, "AwaitingApproval").ID
	for _, command := range [][]string{{"status"}, {"deployment", "show", id}, {"deployment", "plan", "--id", id}} {
		wantTexts(t, c.CLI(command...), "already public in "+development)
	}
	harness.Eventually(t, harness.DeployWithin, func() error {
		filtered := strings.Join(regexp.MustCompile(`.*(GitWatcher|Reconcil).*`).FindAllString(c.Nodes[0].Log(), -1), "\n")
		for _, text := range []string{"Polling for changes", "detected new commit", id + " is waiting", "requires_approval"} {
			if !strings.Contains(filtered, text) {
				return fmt.Errorf("the filtered log lacks %q:\n%s", text, filtered)
			}
		}
		return nil
	})

	target := approveCommit(t, c, draft, "ada")
	c.AwaitServed(production, draft)
	c.Repo.WriteCities(production, "Draft", 5)
	mistake := c.Repo.Commit("Add rows by mistake")
	approveCommit(t, c, mistake, "ada")
	c.AwaitServed(production, mistake)
	titled := c.Repo.SetTitle(production, "Another title")
	approveCommit(t, c, titled, "ada")
	c.AwaitServed(production, titled)
	c.Repo.Git("revert", "--no-commit", "HEAD", "HEAD~1")
	id = awaitState(t, c, production, c.Repo.Commit("Revert both"), "AwaitingApproval").ID
	for _, command := range [][]string{{"status"}, {"deployment", "plan", "--id", id}} {
		wantTexts(t, c.CLI(command...), "honua deployment rollback -e production --to "+target)
	}
}

func TestRetiredEnvironmentIsListedUntilItIsRemoved(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{Nodes: 1, Environments: []string{development, "staging"}})
	node := c.Nodes[0]
	backup := filepath.Join(t.TempDir(), "backup.snap")
	c.AwaitServed("staging", c.Repo.Commits()[0])
	c.CLI("cluster", "snapshot", "save", backup).Expect(t, 0)
	served := func(want bool) error {
		r, err := node.Get(t.Context(), "/environments/staging/ogc/collections")
		if err == nil && r.Code != map[bool]int{true: http.StatusOK, false: http.StatusNotFound}[want] {
			err = fmt.Errorf("staging answers %d", r.Code)
		}
		return err
	}
	c.CLI("environment", "remove", "staging").Expect(t, 1)
	c.CLI("settings", "apply", settingsFile(t, c, development)).Expect(t, 0)
	var list struct{ RetiredEnvironments []struct{ Name string } }
	c.CLI("environment", "list", "-o", "json").Expect(t, 0).Decode(t, &list)
	if err := served(true); err != nil || len(list.RetiredEnvironments) != 1 || list.RetiredEnvironments[0].Name != "staging" {
		t.Fatalf("%v, %+v", err, list)
	}
	wantTexts(t, c.CLI("status", "--exit-code"), "honua environment remove staging")

	c.CLI("environment", "remove", "staging").Expect(t, 0)
	harness.Eventually(t, harness.DeployWithin, func() error { return served(false) })
	restored := c.CLI("cluster", "snapshot", "restore", backup, "--reason", "test", "--yes")
	wantTexts(t, restored, "keep this cluster's values: GitOps.Environments.staging")
	node.Stop()
	logged := len(node.Log())
	node.Start()
	c.AwaitReady()
	resumed := regexp.MustCompile("(" + regexp.QuoteMeta(logtext.Resumed) + "|" + regexp.QuoteMeta(logtext.NotResumed) + ").*staging")
	if err := served(false); err != nil || resumed.MatchString(node.Log()[logged:]) {
		t.Errorf("after a restore and a restart: %v\n%s", err, node.Log()[logged:])
	}
	if status := c.CLI("status").Expect(t, 0).Out; strings.Contains(status, "staging") {
		t.Errorf("status still has staging:\n%s", status)
	}
}

func TestI21RestoreDoesNotStartADroppedCommit(t *testing.T) {
	t.Parallel()
	c := startWithApprovals(t, production)
	good := c.Repo.Commits()[0]
	backup := filepath.Join(t.TempDir(), "backup.snap")
	c.CLI("environment", "pause", "--all", "--reason", "test").Expect(t, 0)
	dropped := c.Repo.SetTitle(production, "Withdrawn")
	id := approveCommit(t, c, dropped, "ada")
	c.CLI("cluster", "snapshot", "save", backup).Expect(t, 0)
	c.Repo.Git("reset", "-q", "--hard", good)
	awaitState(t, c, production, dropped, "Superseded")

	back := c.Repo.Hide()
	wantTexts(t, c.CLI("cluster", "snapshot", "restore", backup, "--reason", "test", "--yes"), id+" is approved again")
	c.CLI("environment", "resume", "--all").Expect(t, 0)
	c.CLI("environment", "sync", production).Expect(t, 1)
	wantTexts(t, c.CLI("deployment", "show", id), "Git to show that commit")
	back()
	c.CLI("environment", "sync", production).Expect(t, 0)
	awaitState(t, c, production, dropped, "Superseded")
}

func TestNewClusterTakesTheSettingsOfItsBackup(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{Nodes: 1, Environments: []string{development}})
	node := c.Nodes[0]
	backup := filepath.Join(t.TempDir(), "backup.snap")
	c.CLI("settings", "apply", settingsFile(t, c, development, "staging")).Expect(t, 0)
	c.CLI("cluster", "snapshot", "save", backup).Expect(t, 0)
	node.Stop()

	fresh := harness.Start(t, harness.Options{
		Nodes: 1, Environments: []string{development}, Unready: true,
		Adjust: func(_ *harness.Node, s harness.Section) { s["GitOps"].(harness.Section)["StartPaused"] = true },
	})
	fresh.Leader()
	restored := fresh.CLI("cluster", "snapshot", "restore", backup, "--reason", "test", "--yes")
	wantTexts(t, restored, "the backup's values: GitOps.Environments.staging", "keep this cluster's values: GitOps.RepositoryUrl")
	fresh.Nodes[0].Stop()
	fresh.Nodes[0].Start()
	fresh.AwaitReady()
	wantTexts(t, fresh.CLI("settings", "show"), "environments.staging.branch", fresh.Repo.Dir)
}

// A rollback would bring a hidden column back unreviewed.
func TestRevertThatPublishesAgainSuggestsNoRollback(t *testing.T) {
	t.Parallel()
	c := startWithApprovals(t, production)
	hiding := hideColumn(c)
	awaitState(t, c, production, hiding, "AwaitingApproval")
	approveCommit(t, c, hiding, "ada")
	c.AwaitServed(production, hiding)
	c.Repo.Git("revert", "--no-commit", "HEAD")
	awaitState(t, c, production, c.Repo.Commit("Revert"), "AwaitingApproval")
	if status := c.CLI("status", "-o", "json").Expect(t, 0).Out; strings.Contains(status, "rollback_available") {
		t.Errorf("status suggests a rollback that publishes a column:\n%s", status)
	}
}

// hideColumn commits production's layer without the column population.
func hideColumn(c *harness.Cluster) string {
	const path = "environments/production/metadata.json"
	metadata := c.Repo.Git("show", "HEAD:"+path)
	c.Repo.Write(path, regexp.MustCompile(`,\s*\{\s*"name":\s*"population"[^}]*\}`).ReplaceAllString(metadata, ""))
	return c.Repo.Commit("Hide a column")
}
