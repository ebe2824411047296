//go:build system

package captures

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/test/compat/surface"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// retries runs commands twice, and remembers which.
type retries struct {
	*scenario

	covered []string
}

// I3. The test is in this package because the capture commands need a database.
func TestEveryCommandWithARequestIDCanBeRepeated(t *testing.T) {
	t.Parallel()
	policy := unattended()
	policy["MinimumRiskLevelForApproval"] = "High"
	m := &retries{scenario: newScenario(t, harness.Options{
		Nodes: 1, Environments: []string{production, "staging"},
		Policies: map[string]harness.Section{production: policy, "staging": unattended()},
	})}
	m.SQL("CALL fill('places', 100)")
	m.Define("places", "gis:places", named)
	m.Repo.Write(notesPath, notes)
	m.Start()

	m.repeatSettings()
	m.repeatCaptures()
	m.repeatDeployments()
	m.repeatAdministration()
	m.repeatMembership()
	m.covered = append(m.covered, repeatInStaging(t)...)

	commands := surface.Commands(t)
	if commands["honua cluster remove"]["--request-id"] == "" {
		t.Fatalf("the walk misses flags: %v", commands["honua cluster remove"])
	}
	for command, flags := range commands {
		if flags["--request-id"] != "" && !slices.Contains(m.covered, command) {
			t.Errorf("%s has --request-id: repeat it in this test", command)
		}
	}
}

// repeatInStaging repeats the commands that need a gate with a test, or a rollback that withholds a layer. It returns them.
func repeatInStaging(t *testing.T) []string {
	m := &retries{scenario: newScenario(t, harness.Options{
		Nodes: 1, Environments: []string{production, "staging"},
		Policies: map[string]harness.Section{
			production: {"After": harness.Section{"Environment": "staging", "Tests": []string{"smoke"}}},
			"staging":  {"RequiresApproval": false, "MinimumRiskLevelForApproval": "Critical"},
		},
	})}
	m.SQL("CALL fill('places', 100)")
	m.Define("places", "gis:places", named)
	commit := m.Repo.Commit("Publish the places")
	m.Nodes[0].Start()
	m.AwaitServed("staging", commit)
	m.twice("deployment test", "smoke", "-e", "staging", "--commit", commit, "--passed")

	m.Define("places", "gis:places", named+`, filter: "name <> 'place 1'"`)
	m.AwaitServed("staging", m.Repo.Commit("Hide a place"))
	m.AwaitSettled("staging")
	m.Honua(0, "", "deployment", "rollback", "-e", "staging", "--reason", "wrong")
	m.twice("environment republish", "staging", "--reason", "wrong")
	return m.covered
}

// The cluster stores such a file inside its versions, so removing it deletes them.
const (
	notesPath = "environments/production/notes.json"
	notes     = `{"owner": "Ada"}`
)

// twice runs a command twice with one request id, which it returns. Both runs must succeed with the same result.
func (m *retries) twice(command string, args ...string) string {
	m.T.Helper()
	m.covered = append(m.covered, "honua "+command)
	id := client.NewRequestID(time.Now())
	args = slices.Concat(strings.Fields(command), args, []string{"--request-id", id, "-o", "json"})
	// Other fields describe the cluster as it is now.
	var first, second struct{ ID, Node, Commit, Applied, Imported, Epoch, Format, SHA256, Unknown any }
	m.CLI(args...).Expect(m.T, 0).Decode(m.T, &first)
	m.CLI(args...).Expect(m.T, 0).Decode(m.T, &second)
	if first != second {
		m.T.Errorf("honua %q: first %+v, then %+v", args, first, second)
	}
	return id
}

func (m *retries) file(content []byte) string {
	path := filepath.Join(m.T.TempDir(), "production.json")
	m.Must(os.WriteFile(path, content, 0o600))
	return path
}

func (m *retries) repeatSettings() {
	text, err := os.ReadFile(m.Nodes[0].SettingsFile())
	m.Must(err)
	var settings map[string]map[string]any
	m.Must(json.Unmarshal(text, &settings))
	delete(settings["GitOps"]["Environments"].(map[string]any), "staging")
	delete(settings["GitOps"]["DeploymentPolicies"].(map[string]any), "staging")
	text, err = json.Marshal(settings)
	m.Must(err)
	m.twice("settings apply", m.file(text))
	m.twice("environment remove", "staging")
}

func (m *retries) repeatCaptures() {
	m.SQL("UPDATE places SET name = 'renamed' WHERE id = 1")
	m.twice("capture take", "places", "-e", production)
	m.SQL(spoil("places"))
	m.twice("capture reject", m.take("places", "AwaitingApproval").ID, "--reason", "wrong")
	m.twice("capture approve", m.take("places", "AwaitingApproval").ID)
	m.twice("capture rollback", "places", "-e", production, "--reason", "wrong")
	m.Honua(0, "", "capture", "approve", m.take("places", "AwaitingApproval").ID)
	m.SQL("DELETE FROM places WHERE id = 3")
	m.twice("capture erase", "places", "-e", production, "--reason", "on request")
}

// propose commits a change that needs approval.
func (m *retries) propose(percent int) (commit, id string) {
	m.Define("places", "gis:places", fmt.Sprintf("%s, changeLimits: {removed: %d%%}", named, percent))
	commit = m.Repo.Commit("Raise a limit")
	m.twice("environment sync", production)
	e, err := m.Environment(production)
	m.Must(err)
	return commit, e.GetWaiting()[0].GetId()
}

func (m *retries) repeatDeployments() {
	m.Repo.Git("rm", notesPath)
	commit, _ := m.propose(50)
	approval := m.twice("deployment approve", "-e", production, "--commit", commit[:7])
	m.twice("data remove", fmt.Sprintf("%x", sha256.Sum256([]byte(notes))), "--reason", "private")

	commit, id := m.propose(60)
	m.Honua(1, "use a new id", "deployment", "approve", "-e", production, "--commit", commit, "--request-id", approval)
	m.twice("deployment reject", "-e", production, "--reason", "wrong")
	m.twice("deployment retry", id)
	m.twice("deployment cancel", id, "--reason", "not today")
	_, id = m.propose(70)
	m.Honua(0, "", "environment", "pause", production, "--reason", "so that the approved deployment waits")
	m.Accept(id, "--async").Expect(m.T, 0)
	m.twice("deployment unapprove", id)
	m.Honua(0, "", "environment", "resume", production)
	m.twice("deployment approve", m.Accepting(id)...)
	m.twice("deployment rollback", "-e", production, "--reason", "wrong")
	m.twice("environment end-hold", production, "places", "--reason", "a false alarm")
}

func (m *retries) repeatAdministration() {
	for _, scope := range []string{production, "--all"} {
		id := m.twice("environment pause", scope, "--reason", "maintenance", "--until", "2h")
		m.Honua(1, "another request", "environment", "pause", scope, "--reason", "incident", "--until", "2h", "--request-id", id)
		m.twice("environment resume", scope)
	}
	m.twice("environment import", m.file([]byte(`{"environment": "production", "history": [{"id": "production-20251023-143022",
		"commit": "0123456789012345678901234567890123456789", "state": "Completed", "startedAt": "2025-10-23T14:30:22Z"}]}`)))
	m.twice("notification retry", "team")
	m.twice("notification skip", "team", "--reason", "outdated")
	var token struct{ ID string }
	m.CLI("token", "create", "--identity", "script", "--role", "viewer", "-o", "json").Expect(m.T, 0).Decode(m.T, &token)
	m.twice("token revoke", token.ID)
	m.twice("cluster finish-upgrade")
	backup := filepath.Join(m.T.TempDir(), "backup.snap")
	m.Honua(0, "", "cluster", "snapshot", "save", backup)
	id := m.twice("cluster snapshot restore", backup, "--reason", "a drill", "--yes")
	m.Honua(0, "", "cluster", "snapshot", "save", backup+"2")
	m.Honua(1, "another request", "cluster", "snapshot", "restore", backup+"2", "--reason", "a drill", "--yes", "--request-id", id)
}

func (m *retries) repeatMembership() {
	replica := m.NewReplica(0)
	replica.Start()
	replica.AwaitReady()
	m.twice("cluster join", replica.Gossip)
	m.twice("cluster remove", replica.ID)
}
