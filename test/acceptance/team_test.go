package acceptance

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// teamEnvironment is the only environment of a team.
const teamEnvironment = "development"

// team is a cluster of one node that polls only on request.
type team struct {
	*harness.Cluster
	t *testing.T
}

func startTeam(t *testing.T, policy harness.Section) team {
	options := harness.Options{Nodes: 1, PollSeconds: 3600, Policies: map[string]harness.Section{teamEnvironment: policy}}
	return team{harness.Start(t, options), t}
}

// ship deploys the head, which needs no approval, and returns the id of its deployment.
func (c team) ship(commit string) string {
	c.t.Helper()
	c.CLI("environment", "sync", teamEnvironment).Expect(c.t, 0)
	return c.AwaitServed(teamEnvironment, commit).GetActiveDeploymentId()
}

func (c team) rollBack(flags ...string) harness.Result {
	c.t.Helper()
	return c.CLI(append([]string{"deployment", "rollback", "-e", teamEnvironment, "--reason", "wrong"}, flags...)...)
}

// serves does not wait: the command before it has to.
func (c team) serves(commit string) {
	c.t.Helper()
	if env := c.ReplicatedState().Environment(teamEnvironment); env.Active.Commit != commit {
		c.t.Fatalf("%s is served, want %s", env.Active.Commit, commit)
	}
}

// I5
func TestRollbackIsApprovedOnlyOnPurpose(t *testing.T) {
	t.Parallel()
	c := startTeam(t, harness.Section{"RollbackRequiresApproval": true})
	good := c.Repo.Commits()[0]
	bad := c.Repo.AddLayer(teamEnvironment, "mistake")
	id := c.ship(bad)
	c.rollBack("--async").Expect(t, 0)

	advice := "honua deployment approve " + id
	expectOutput(t, c.CLI("deployment", "approve", "-e", teamEnvironment, "--commit", bad), 1, advice)
	expectOutput(t, c.CLI("deployment", "approve", id, "--commit", bad), 1, advice)
	c.serves(bad)

	for _, subject := range []string{id, teamEnvironment} {
		expectOutput(t, c.CLI("deployment", "plan", subject), 0, "Removed:\n  - Layer: mistake")
	}
	for range 2 {
		c.CLI("deployment", "approve", id, "--request-id", "once").Expect(t, 0)
		c.serves(good)
	}
}

// I35
func TestRollbackHoldsAgainstOtherCommitsAndARestore(t *testing.T) {
	t.Parallel()
	c := startTeam(t, harness.Section{"MinimumRiskLevelForApproval": "High"})
	good := c.Repo.Commits()[0]
	bad := c.ship(c.Repo.SetTitle(teamEnvironment, "Mistake"))
	c.Repo.Write("environments/common/README.md", "Our layers\n")
	readme := c.Repo.Commit("Describe the layers")
	undone := c.ship(readme)
	backup := filepath.Join(t.TempDir(), "backup.snap")
	c.CLI("cluster", "snapshot", "save", backup).Expect(t, 0)

	expectOutput(t, c.rollBack("--request-id", "once"), 0, "passes over "+bad+", because it differs from the served version in no layer")
	c.serves(good)

	c.Repo.AddLayer(teamEnvironment, "unrelated")
	expectOutput(t, c.CLI("environment", "sync", teamEnvironment), 0, "approv")
	expectOutput(t, c.CLI("deployment", "plan", teamEnvironment), 0, "cities would get content that was refused")
	c.serves(good)

	c.CLI("environment", "pause", teamEnvironment, "--reason", "incident").Expect(t, 0)
	expectOutput(t, c.CLI("cluster", "snapshot", "restore", backup, "--reason", "a drill", "--yes"), 0, "will serve "+undone)
	c.serves(readme)
	for _, want := range []string{"a restore serves " + undone + " again, although it was rolled back", "incident"} {
		expectOutput(t, c.CLI("status", "--exit-code"), 2, want)
	}
	c.rollBack().Expect(t, 0)
	c.serves(good)
}

// I3
func TestRepeatedRollbackShowsNoFurtherPlan(t *testing.T) {
	t.Parallel()
	c := startTeam(t, harness.Section{})
	earlier := c.Repo.AddLayer(teamEnvironment, "earlier")
	c.ship(earlier)
	c.ship(c.Repo.AddLayer(teamEnvironment, "mistake"))
	expectOutput(t, c.rollBack("--request-id", "once"), 0, "Layer: mistake")
	if r := c.rollBack("--request-id", "once").Expect(t, 0); strings.Contains(r.Out+r.Err, "Layer: earlier") {
		t.Errorf("the repeated request shows the plan of a further rollback:\n%s%s", r.Out, r.Err)
	}
	c.serves(earlier)
}

func TestResumeSaysWhosePausesEndAndStay(t *testing.T) {
	t.Parallel()
	c := startTeam(t, harness.Section{})
	for _, scope := range []string{teamEnvironment, "--all"} {
		as := func(caller string, args ...string) harness.Result {
			return c.CLI(append([]string{"environment", args[0], scope, "--approver", caller}, args[1:]...)...)
		}
		as("job", "pause", "--reason", "a load").Expect(t, 0)
		as("admin", "pause", "--reason", "an incident", "--until", "4h").Expect(t, 0)
		for _, reason := range []string{"a load", "an incident"} {
			expectOutput(t, c.CLI("status"), 0, reason)
		}
		expectOutput(t, as("job", "resume"), 0, "Ended the pause of job")
		expectOutput(t, as("job", "resume"), 0, "the pause of admin stays")
		expectOutput(t, as("job", "resume", "--force"), 0, "resumed\nEnded the pause of admin")
	}
}
