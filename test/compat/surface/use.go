//go:build linux

package surface

import (
	"errors"
	"regexp"
	"strings"
	"syscall"
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// user types commands, and records the answers.
type user struct {
	*Surface
	t testing.TB
	c *harness.Cluster
	// names maps placeholders in command lines to the real ids. The record only has the placeholders.
	names map[string]string
}

// use starts a cluster, and does the work of its operators.
func (s *Surface) use(t testing.TB, server string) {
	c := harness.Start(t, harness.Options{
		Program: server, Nodes: 1, Environments: []string{"development", "production"}, Unready: true, Secure: true, PollSeconds: 30,
		Policies: map[string]harness.Section{"production": {"RequiresApproval": true}},
	})
	u := &user{Surface: s, t: t, c: c, names: map[string]string{"FOLDER": t.TempDir(), "HTTP": c.Nodes[0].HTTP}}
	c.AwaitServed("development", c.Repo.Commits()[0])
	u.offline()
	u.decide()
	u.read()
	u.steer()
	u.look(c.Nodes[0])
	u.denied()
	u.leaderless(server)
}

// types runs a command line, and records the answer under it.
func (u *user) types(line string) harness.Result {
	u.t.Helper()
	return u.note(line, u.c.CLI(u.words(line)...))
}

func (u *user) note(line string, r harness.Result) harness.Result {
	u.t.Helper()
	u.Answers[line] = answer(r.Code, r.Out)
	return r
}

func (u *user) words(line string) []string {
	var words []string
	for word := range strings.FieldsSeq(line) {
		for name, value := range u.names {
			word = strings.ReplaceAll(word, name, value)
		}
		words = append(words, word)
	}
	return words
}

// offline runs the commands that need no cluster.
func (u *user) offline() {
	u.names["REPOSITORY"] = u.c.Repo.Dir
	u.names["SETTINGS"] = u.c.Nodes[0].SettingsFile()
	u.names["FIRST"] = u.c.Repo.Commits()[0]
	u.c.Repo.AddLayer("production", "rivers")
	for _, line := range []string{
		"version -o json", "no-such-command", "status --no-such-flag", "init FOLDER/made", "validate REPOSITORY -e development -o json",
		"validate REPOSITORY -e nowhere -o json", "plan REPOSITORY --from FIRST -e production -o json",
		"plan REPOSITORY --from FIRST -e production --exit-code", "config check SETTINGS -o json", "config check FOLDER/missing.json",
	} {
		u.types(line)
	}
}

// decide approves, rejects and rolls back deployments.
func (u *user) decide() {
	await := func(state pb.DeploymentState) {
		harness.Eventually(u.t, harness.DeployWithin, func() error {
			deployments, err := u.c.Deployments("production")
			if err == nil && (len(deployments) == 0 || deployments[0].GetState() != state) {
				return errors.New("the deployment is not in its next state")
			}
			if err == nil {
				u.names["DEPLOYMENT"] = deployments[0].GetId()
			}
			return err
		})
	}
	u.types("environment sync production -o json")
	await(pb.DeploymentState_DEPLOYMENT_STATE_AWAITING_APPROVAL)
	u.types("environment sync production --exit-code -o json")
	u.types("deployment plan -e production -o json")
	u.types("deployment approve DEPLOYMENT -o json")
	u.c.Repo.AddLayer("production", "lakes")
	u.types("environment sync production -o json")
	await(pb.DeploymentState_DEPLOYMENT_STATE_AWAITING_APPROVAL)
	u.types("deployment approve DEPLOYMENT -o json")
	u.c.Repo.AddLayer("production", "roads")
	u.types("environment sync production --async -o json")
	await(pb.DeploymentState_DEPLOYMENT_STATE_AWAITING_APPROVAL)
	u.types("deployment reject DEPLOYMENT")
	u.types("deployment reject DEPLOYMENT --reason wrong -o json")
	u.types("deployment approve DEPLOYMENT -o json --async")
	u.types("deployment approve no-such-deployment")
	u.types("deployment rollback -e production --reason wrong -o json")
}

// read runs all commands that only show something.
func (u *user) read() {
	for _, line := range []string{
		"status", "cluster status", "cluster members", "deployment list", "deployment show DEPLOYMENT", "deployment history -e production",
		"environment list", "environment show production", "environment history production", "environment drift production", "settings show",
		"audit list", "audit verify", "cluster snapshot save FOLDER/saved.snap", "cluster snapshot inspect FOLDER/saved.snap",
	} {
		u.types(line + " -o json")
	}
}

// steer pauses and resumes environments, waits for a commit, and creates tokens.
func (u *user) steer() {
	for _, line := range []string{
		"environment pause development", "environment pause development --reason network -o json", "environment resume development -o json",
		"environment wait development --commit FIRST -o json", "environment wait development --commit 0000000000 --timeout 1s",
		"token create --identity ci --role viewer -o json", "token list -o json",
	} {
		u.types(line)
	}
	var list struct{ Tokens []struct{ ID string } }
	u.types("token list -o json").Decode(u.t, &list)
	u.names["TOKEN"] = list.Tokens[0].ID
	u.types("token revoke TOKEN -o json")
}

// look reads the node's pages, metrics and log.
func (u *user) look(n *harness.Node) {
	for _, line := range []string{"health live", "health ready", "health gitops"} {
		u.types(line + " --http-address HTTP -o json")
	}
	for _, path := range []string{
		"/health/live", "/health/ready", "/health/gitops", "/ogc", "/ogc/conformance", "/ogc/collections", "/environments/production/ogc/collections",
		"/environments/production/ogc/collections/cities", "/environments/production/ogc/collections/cities/items?limit=1",
		"/environments/production/ogc/collections/none", "/metrics",
	} {
		page, err := n.Get(u.t.Context(), path)
		if err != nil {
			u.t.Fatal(path, err)
		}
		u.Pages[path] = answer(page.Code, string(page.Body))
		if path == "/metrics" {
			u.metrics(string(page.Body))
		}
	}
	log := n.Log()
	for _, line := range searched() {
		if regexp.MustCompile(line).MatchString(log) {
			u.Log[line] = true
		}
	}
}

// searched returns the log lines for which the runbook tells operators to search.
func searched() []string {
	return []string{
		`\[Information\] GitWatcher started\. Watching branch 'main' every 30 seconds`, `\[Information\] Initial commit: [0-9a-f]+`,
		`\[Debug\] Polling for changes on branch 'main'`, `\[Debug\] No new commits detected`, `\[Information\] Detected new commit: [0-9a-f]+ -> [0-9a-f]+`,
		`\[Information\] Commit by: `, `\[Information\] Message: `, `\[Information\] Changed files: \d+`,
		`\[Information\] Found \d+ relevant files for environment 'production'`,
		`\[Information\] Starting reconciliation for environment 'production' at commit '[0-9a-f]+'`,
		`\[Information\] Reconciling environment-specific configuration from 'environments/production'`,
		`\[Information\] Retrieving 'metadata' configuration from Git: `, `\[Debug\] Successfully parsed JSON for 'metadata'`,
		`\[Information\] Applying 'metadata' configuration for environment 'production'`,
		`\[Information\] Reloading metadata registry from updated configuration`, `\[Information\] Successfully reloaded metadata registry with \d+ services`,
		`\[Information\] Successfully reconciled 'metadata' for environment 'production'`,
		`\[Information\] Successfully completed reconciliation for environment 'production' in \d+ms`,
		`Rolling back to deployment: `, `Rollback completed successfully`, `Invalid JSON in configuration file`,
	}
}

// denied records the answers for a user who may only read.
func (u *user) denied() {
	viewer := u.c.IssueClient("reader", "--role", "viewer")
	for _, line := range []string{"environment pause development --reason network", "token create --role admin"} {
		u.note(line+" (as a viewer)", u.c.As(viewer, u.words(line)...))
	}
}

// leaderless records the answers of a cluster without a majority, and without any node.
func (u *user) leaderless(server string) {
	c := harness.Start(u.t, harness.Options{Program: server, Nodes: 3, Idle: true})
	c.Nodes[0].Start()
	harness.Eventually(u.t, harness.StartWithin, func() error {
		_, err := c.Nodes[0].Status(u.t.Context())
		return err
	})
	const pause = "environment pause development --reason network --timeout 2s"
	u.note(pause+" (without a leader)", c.Nodes[0].CLI(strings.Fields(pause)...))
	c.Nodes[0].Kill()
	u.note("status (without a node)", c.Nodes[0].CLI("status", "--timeout", "1s"))

	broken := harness.BrokenCommits(u.t)[0]
	broken.Write(u.c.Repo, "development")
	u.c.Repo.Commit("Break it")
	u.types("environment sync development -o json")
	if strings.Contains(u.c.Nodes[0].Log(), "Invalid JSON in configuration file") {
		u.Log["Invalid JSON in configuration file"] = true
	}
	if err := u.c.Nodes[0].End(syscall.SIGTERM); err != nil {
		u.t.Error(err)
	}
}
