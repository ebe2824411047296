package acceptance

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

func expectOutput(t *testing.T, r harness.Result, code int, want string) {
	t.Helper()
	r.Expect(t, code)
	if !strings.Contains(r.Out+r.Err, want) {
		t.Errorf("honua %s does not say %q:\n%s%s", strings.Join(r.Args, " "), want, r.Out, r.Err)
	}
}

func TestCommandsTellTheTruthDuringAnIncident(t *testing.T) {
	t.Parallel()
	const env = "development"
	c := harness.Start(t, harness.Options{
		Nodes: 1, PollSeconds: 3600,
		Policies: map[string]harness.Section{env: {"RollbackRequiresApproval": true, "ForcePush": "approve"}},
	})
	good := c.Repo.Commits()[0]
	bad := c.Repo.AddLayer(env, "mistake")
	c.CLI("environment", "sync", env).Expect(t, 0)
	active := c.AwaitServed(env, bad).GetActiveDeploymentId()

	restore := c.Repo.Hide()
	expectOutput(t, c.CLI("environment", "wait", env, "--commit", good), 0, "Git has not responded")
	restore()

	c.Repo.Write("environments/"+env+"/metadata.json", "{")
	c.Repo.Commit("Make a typo")
	c.CLI("environment", "sync", env).Expect(t, 1)
	expectOutput(t, c.CLI("deployment", "rollback", "-e", env, "--dry-run"), 0, "never went live")

	c.Repo.Git("reset", "--hard", good)
	expectOutput(t, c.CLI("environment", "wait", env, "--commit", good, "--timeout", "6s"), 3, "awaits approval")
	if syncs := strings.Count(c.CLI("audit", "list").Expect(t, 0).Out, "environment.sync"); syncs != 2 {
		t.Errorf("the audit log has %d syncs, want only the operator's two", syncs)
	}

	expectOutput(t, c.CLI("deployment", "rollback", "-e", env, "--reason", "wrong", "--async"), 0, "is requested")
	c.CLI("deployment", "cancel", active, "--reason", "not yet").Expect(t, 0)
	expectOutput(t, c.CLI("deployment", "rollback", "-e", env, "--reason", "wrong", "--exit-code"), 2, "awaits approval")
	expectOutput(t, c.CLI("status"), 0, "honua deployment approve "+active)
	c.CLI("deployment", "approve", active).Expect(t, 0)
	c.AwaitServed(env, good)

	c.CLI("environment", "pause", env, "--approver", "admin", "--reason", "incident").Expect(t, 0)
	expectOutput(t, c.CLI("environment", "pause", env, "--approver", "job", "--reason", "load", "--until", "1h"), 0, "the pause of admin stays")
	expectOutput(t, c.CLI("environment", "resume", env, "--approver", "job"), 0, "the pause of admin stays")
}
