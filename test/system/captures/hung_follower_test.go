//go:build system && slow

package captures

import (
	"encoding/base64"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/test/lib/faults"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// withoutCluster are the commands, or groups of commands, that need no cluster. login only asks a node for its issuer.
var withoutCluster = []string{
	"cluster add-node", "cluster init", "cluster recover", "cluster rejoin", "cluster snapshot inspect", "cluster snapshot list",
	"completion", "config", "context", "dev", "diff", "health", "help", "init", "layer", "login", "logout", "node", "plan",
	"schema", "server", "tls", "validate", "version",
}

// overSSH are the commands that need installed machines, which this test's cluster lacks.
var overSSH = []string{"cluster apply"}

// commandsBelow returns the commands of a group, as the CLI completes them.
func commandsBelow(t *testing.T, group ...string) (commands []string) {
	t.Helper()
	name := strings.Join(group, " ")
	if slices.Contains(withoutCluster, name) || slices.Contains(overSSH, name) {
		return nil
	}
	help := harness.CLI(t, nil, append(slices.Clone(group), "--help")...).Expect(t, 0).Out
	if !strings.Contains(help, " [command]\n") {
		return []string{name}
	}
	completions := harness.CLI(t, nil, slices.Concat([]string{"__complete"}, group, []string{""})...).Expect(t, 0).Out
	for line := range strings.Lines(completions) {
		if command, _, described := strings.Cut(line, "\t"); described {
			commands = append(commands, commandsBelow(t, append(slices.Clone(group), command)...)...)
		}
	}
	return commands
}

// tour runs commands, and remembers which.
type tour struct {
	*scenario
	ran []string
}

// run runs a command that must exit with a code, and returns what it printed.
func (r *tour) run(code int, command string, args ...string) string {
	r.T.Helper()
	r.ran = append(r.ran, command)
	result := r.CLI(append(strings.Fields(command), args...)...).Expect(r.T, code)
	return result.Out + result.Err
}

func (r *tour) ok(command string, args ...string) string {
	r.T.Helper()
	return r.run(0, command, args...)
}

// fails runs a command that must exit with 1 and print a text.
func (r *tour) fails(want, command string, args ...string) {
	r.T.Helper()
	if said := r.run(1, command, args...); !strings.Contains(said, want) {
		r.T.Errorf("%s: no %q in\n%s", command, want, said)
	}
}

// id returns the field id of a command's JSON.
func (r *tour) id(command string, args ...string) string {
	r.T.Helper()
	var answer struct{ ID string }
	said := r.ok(command, append(args, "-o", "json")...)
	r.Must(json.NewDecoder(strings.NewReader(said)).Decode(&answer))
	return answer.ID
}

// settings writes the first node's settings, changed, to a new file.
func (r *tour) settings(change func(gitOps harness.Section)) string {
	r.T.Helper()
	content, err := os.ReadFile(r.Nodes[0].SettingsFile())
	r.Must(err)
	var settings map[string]harness.Section
	r.Must(json.Unmarshal(content, &settings))
	change(settings["GitOps"])
	content, err = json.Marshal(settings)
	r.Must(err)
	path := filepath.Join(r.T.TempDir(), "settings.json")
	r.Must(os.WriteFile(path, content, 0o600))
	return path
}

// I14: the first address is a follower whose disk hangs. Each command succeeds, unless it needs that node. The test is in
// this package because the commands for captures need a database.
func TestEveryCommandMovesOnFromAHungFollower(t *testing.T) {
	t.Parallel()
	refusing := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(refusing.Close)
	hook := filepath.Join(t.TempDir(), "hook")
	r := &tour{scenario: newScenario(t, harness.Options{
		Environments: []string{production, "spare"},
		Policies:     map[string]harness.Section{production: unattended(), "spare": unattended()},
		Adjust: func(_ *harness.Node, settings harness.Section) {
			cluster := settings["Cluster"].(harness.Section)
			cluster["GossipKey"] = gossipKey('a')
			settings["Notifications"].(harness.Section)["refusing"] = harness.Section{"Type": "webhook", "Url": "${file:" + hook + "}"}
		},
	})}
	r.Must(os.WriteFile(hook, []byte(refusing.URL), 0o600))
	r.SQL("CALL fill('places', 100)")
	r.Define("places", "gis:places", named)
	r.Start()
	hung := r.Nodes[0]
	r.TransferLeader(r.Nodes[1])
	fault, err := faults.Inject(hung.PID(), faults.HangSync("", time.Hour), t.TempDir())
	r.Must(err)
	defer func() { r.Must(fault.Stop()) }()

	r.backUpAndRestore()
	r.deployments()
	r.captures()
	r.administration()
	r.reads()
	r.membership(hung)
	for _, command := range commandsBelow(t) {
		if !slices.Contains(r.ran, command) {
			t.Errorf("honua %s was not run: add it here, or to withoutCluster", command)
		}
	}
}

func gossipKey(letter rune) string {
	return base64.StdEncoding.EncodeToString([]byte(strings.Repeat(string(letter), 32)))
}

// backUpAndRestore comes first, while the node may not know yet that its disk hangs.
func (r *tour) backUpAndRestore() {
	backup := filepath.Join(r.T.TempDir(), "backup.snap")
	r.ok("cluster snapshot save", backup)
	r.ok("cluster snapshot restore", backup, "--reason", "test", "--yes")
	r.ok("cluster snapshot save", backup)
	r.AwaitSettled(production)
}

// commit changes the layer, and returns the commit.
func (r *tour) commit(description string) string {
	r.Define("places", "gis:places", named+", description: "+description)
	return r.Repo.Commit(description)
}

func (r *tour) deployments() {
	r.ok("environment wait", production, "--commit", r.commit("second"))
	r.ok("deployment rollback", "-e", production, "--reason", "test")
	if drift := r.ok("environment drift", production); strings.Contains(drift, "node "+r.Nodes[1].ID) {
		r.T.Errorf("drift blames a healthy node:\n%s", drift)
	}

	r.ok("environment pause", production, "--reason", "test")
	r.commit("third")
	r.run(2, "environment sync", production, "--exit-code")
	paused := r.id("deployment show", "-e", production)
	r.ok("deployment cancel", paused, "--reason", "test")
	r.ok("deployment retry", paused)
	r.ok("deployment approve", r.Accepting(paused, "--approver", "ann", "--async")...) // its layer is on hold
	r.ok("deployment unapprove", paused, "--approver", "ann")
	r.ok("deployment approve", r.Accepting(paused, "--approver", "bob", "--async")...)
	r.ok("environment resume", production)
	r.ok("deployment watch", paused)

	r.ok("settings apply", r.settings(func(gitOps harness.Section) {
		gitOps["Environments"] = harness.Section{production: harness.Section{}}
		gitOps["DeploymentPolicies"] = harness.Section{production: harness.Section{"RequiresApproval": true}}
	}), "--reason", "test")
	r.ok("environment remove", "spare", "--reason", "test")
	r.commit("fourth")
	r.ok("environment sync", production)
	r.ok("deployment plan", "-e", production)
	r.ok("deployment reject", r.id("deployment show", "-e", production), "--reason", "test", "--approver", "ann")
	r.ok("environment end-hold", production, "places", "--reason", "test", "--approver", "ann")
	r.commit("fifth")
	r.ok("environment sync", production)
	r.ok("deployment approve", r.id("deployment show", "-e", production), "--approver", "bob")
}

func (r *tour) captures() {
	r.ran = append(r.ran, "capture take")
	r.SQL(spoil("places"))
	held := r.take("places", "AwaitingApproval")
	r.ok("capture show", held.ID)
	r.ok("capture reject", held.ID, "--reason", "test", "--approver", "ann")
	r.ok("capture approve", r.take("places", "AwaitingApproval").ID, "--approver", "bob")
	r.ok("capture rollback", "places", "-e", production, "--reason", "test")
}

func (r *tour) administration() {
	r.ok("token revoke", r.id("token create", "--role", "viewer", "--identity", "ann"), "--reason", "test")
	r.ok("notification test", "team")
	r.ok("notification retry", "refusing")
	r.ok("notification skip", "refusing")
	r.ok("cluster finish-upgrade")
	r.ok("debug bundle", filepath.Join(r.T.TempDir(), "support.tar.gz"))

	history := filepath.Join(r.T.TempDir(), "history.json")
	r.Must(os.WriteFile(history, []byte(`{"environment": "production", "history": [
		{"id": "production-20251023-143022", "commit": "abcdef0123", "state": "Completed", "startedAt": "2025-10-23T14:30:22Z"}]}`), 0o600))
	r.ok("environment import", history)

	// Without --dry-run and --async, these commands wait for every node.
	r.ok("capture erase", "places", "-e", production, "--reason", "test", "--dry-run")
	r.ok("data remove", strings.Repeat("ab", 32), "--reason", "test", "--async")
}

func (r *tour) reads() {
	for _, command := range []string{
		"audit export", "audit list", "audit verify", "capture list", "cluster gossip-key list", "cluster members", "cluster status",
		"data list", "deployment history", "deployment list", "environment history", "environment list", "environment show", "notification list",
		"settings show", "status", "token list", "ui", "whoami",
	} {
		r.ok(command)
	}
}

func (r *tour) membership(hung *harness.Node) {
	r.ok("cluster transfer-leader")
	if leader := r.Leader(); leader != r.Nodes[2] {
		r.T.Errorf("%s leads", leader.ID)
	}
	r.ok("cluster join", r.Nodes[1].Gossip)

	r.ok("cluster ok-to-stop", hung.ID, "--wait", "30s")

	// These need every node.
	r.ran = append(r.ran, "cluster rolling-restart")
	// It refuses to stop a node that the quorum needs.
	if restart := r.CLI("cluster", "rolling-restart", r.Leader().ID, "--command", "false", "--within", "10s"); restart.Code < 1 || !strings.Contains(restart.Err, hung.ID) {
		r.T.Errorf("cluster rolling-restart: %+v", restart)
	}
	r.fails(hung.ID, "cluster gossip-key remove", gossipKey('a'))
	r.fails(hung.ID, "cluster gossip-key install", gossipKey('b'))
	r.fails(hung.ID, "cluster gossip-key use", gossipKey('b'))

	r.ok("cluster remove", hung.ID, "--yes")
}
