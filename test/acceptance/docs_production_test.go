//go:build unix

package acceptance

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/pages"
)

// guarded is a cluster with TLS, roles, and an environment whose deployments wait for approval. It has everything
// that the commands of the documentation act on.
type guarded struct {
	*harness.Cluster
	t      *testing.T
	env    []string
	tokens map[string]string
	// acted is the deployment that a command acts on: $ID and $COMMIT are taken from it.
	acted  deployment
	titles int
}

func startGuarded(t *testing.T) *guarded {
	t.Helper()
	c := harness.Start(t, harness.Options{Environments: []string{production}, Unready: true, Secure: true})
	g := &guarded{
		Cluster: c, t: t, tokens: map[string]string{},
		env: append(typist(harness.Programs(t)), "HONUA_ADDRESS="+strings.Join(c.Addresses(), ","), "HONUA_CA="+c.CAFile()),
	}
	first := awaitState(t, c, production, c.Repo.Commits()[0], "AwaitingApproval")
	for _, role := range []string{"viewer", "deployer", "approver", "admin"} {
		made := c.CLI("token", "create", "--role", role, "--identity", role+"@example.com").Expect(t, 0)
		g.tokens[role] = strings.TrimSpace(made.Out)
	}
	c.CLI("deployment", "approve", first.ID).Expect(t, 0)
	g.acted = first
	g.importable()
	return g
}

// importable writes a state file of another server to the place that the documentation names.
func (g *guarded) importable() {
	g.t.Helper()
	path := filepath.Join(g.Dir, "backups", "deployments", "production-20251023.json")
	err := os.MkdirAll(filepath.Dir(path), 0o700)
	if err == nil {
		err = os.WriteFile(path, []byte(harness.KeptState), 0o600)
	}
	if err != nil {
		g.t.Fatal(err)
	}
}

// role returns the lowest role that may run a command, according to docs/operations/security.md.
func role(command string) string {
	does := func(parts ...string) bool {
		return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(command, part) })
	}
	switch {
	case does("--override", "--all", "environment import", "cluster transfer-leader", "token create"):
		return "admin"
	case does("deployment approve", "deployment reject", "deployment rollback", "--lift-hold"):
		return "approver"
	case does("environment sync", "environment pause", "environment resume", "deployment retry", "deployment cancel"):
		return "deployer"
	}
	return "viewer"
}

// arrange brings the cluster into a state in which a command can be run.
func (g *guarded) arrange(command string) {
	g.t.Helper()
	switch {
	case strings.Contains(command, "deployment approve"), strings.Contains(command, "deployment reject"), strings.Contains(command, "deployment plan"):
		g.waiting()
	case strings.Contains(command, "deployment retry"), strings.Contains(command, "--lift-hold"):
		g.rejected()
	case strings.Contains(command, "deployment rollback"):
		before := g.completed()
		g.completed()
		g.acted = before
	}
}

// commit commits another title.
func (g *guarded) commit() string {
	g.titles++
	return g.Repo.SetTitle(production, fmt.Sprintf("World Cities, edition %d", g.titles))
}

// waiting makes sure that a deployment awaits approval, and lets the next command act on it.
func (g *guarded) waiting() {
	g.t.Helper()
	if list := deployments(g.t, g.Cluster, production); list[0].State == "AwaitingApproval" {
		g.acted = list[0]
		return
	}
	commit := g.commit()
	g.CLI("environment", "sync", production).Expect(g.t, 0)
	g.acted = awaitState(g.t, g.Cluster, production, commit, "AwaitingApproval")
}

func (g *guarded) rejected() {
	g.t.Helper()
	g.waiting()
	g.CLI("deployment", "reject", g.acted.ID, "--reason", "not yet").Expect(g.t, 0)
}

func (g *guarded) completed() deployment {
	g.t.Helper()
	g.waiting()
	g.Accept(g.acted.ID).Expect(g.t, 0)
	return awaitState(g.t, g.Cluster, production, g.acted.Commit, "Completed")
}

// endHolds deploys a fix for what an earlier page has refused.
func (g *guarded) endHolds() {
	g.t.Helper()
	e, err := g.Environment(production)
	if err != nil {
		g.t.Fatal(err)
	}
	if len(e.GetLayerHolds()) > 0 {
		g.completed()
	}
}

func (g *guarded) shell() *pages.Shell {
	return &pages.Shell{Dir: g.Dir, Places: []string{"/var/honua", g.Dir}}
}

// run runs one command, with the lowest role that may do so, and returns its output.
func (g *guarded) run(shell *pages.Shell, command string) (string, error) {
	g.t.Helper()
	g.arrange(command)
	shell.Env = append(slices.Clip(g.env), "HONUA_TOKEN="+g.tokens[role(command)], "ID="+g.acted.ID, "COMMIT="+g.acted.Commit)
	if strings.Contains(command, "$KEY") {
		shell.Env = append(shell.Env, "KEY="+strings.Join(g.ExplicitKeys(g.acted.ID), " "))
	}
	if command == "honua deployment watch" {
		return "", g.watch(shell, command)
	}
	return shell.Run(g.t, command)
}

// watch runs a command that shows events until it is interrupted, and makes an event happen.
func (g *guarded) watch(shell *pages.Shell, command string) error {
	g.t.Helper()
	output := filepath.Join(g.t.TempDir(), "watched")
	process, err := harness.StartProcess(shell.Command(g.t.Context(), "exec "+command), output)
	if err != nil {
		return err
	}
	g.t.Cleanup(process.Kill)
	commit := g.commit()
	harness.Eventually(g.t, harness.DeployWithin, func() error {
		said, err := os.ReadFile(output)
		if err == nil && !strings.Contains(string(said), commit[:7]) {
			err = fmt.Errorf("%s shows nothing of %s:\n%s", command, commit, said)
		}
		return err
	})
	return process.Stop(syscall.SIGINT)
}

// The commands for operators of production work as they are written in the documentation, in their order. Each runs
// with no more rights than the documentation says it needs.
func TestProductionCommandsOfTheDocs(t *testing.T) {
	t.Parallel()
	g := startGuarded(t)
	var page string
	for _, block := range pages.Marked(t, production) {
		if block.Page != page {
			page = block.Page
			g.endHolds()
		}
		shell := g.shell()
		for _, command := range block.Commands() {
			if need := missing(command); need != "" {
				t.Logf("%s: not run without %s: %s", block.Place(), need, command)
				continue
			}
			out, err := g.run(shell, command)
			if err != nil {
				t.Errorf("%s, as %s: %v", block.Place(), role(command), err)
			}
			block.CheckOutput(t, command, out)
		}
	}
	g.CheckJournals(production)
	g.CheckDeployments(production)
}

// In a clone of the repository, the documented commands show what a change of the documented policy does.
func TestRepositoryCommandsOfTheDocs(t *testing.T) {
	t.Parallel()
	repo := harness.NewRepo(t, filepath.Join(t.TempDir(), "config"), production, "staging")
	dir := filepath.Join(t.TempDir(), "clone")
	if out, err := exec.CommandContext(t.Context(), "git", "clone", "-q", repo.Dir, dir).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	policy := filepath.Join(dir, ".gitops", "deployment-policy.yaml")
	if err := errors.Join(os.Mkdir(filepath.Dir(policy), 0o755), os.WriteFile(policy, []byte(pages.One(t, "yaml policy").Text), 0o644)); err != nil {
		t.Fatal(err)
	}
	shell := pages.Shell{Dir: dir, Env: typist(harness.Programs(t))}
	for _, command := range []string{"git add .gitops", "git commit -qm 'Say the policy'", "honua validate . -e production"} {
		if _, err := shell.Run(t, command); err != nil {
			t.Fatal(err)
		}
	}
	for _, block := range pages.Marked(t, "repository") {
		for _, command := range block.Commands() {
			shows := regexp.MustCompile(`(?s)Critical.*olicy|olicy.*Critical`)
			if strings.Contains(command, "--between") {
				shows = regexp.MustCompile("for production with the configuration of staging")
			} else if !strings.Contains(command, "--from") {
				shows = regexp.MustCompile(`-> working tree\nRisk Level: Low`) // the policy is committed
			}
			out, err := shell.Run(t, command)
			if err != nil || !shows.MatchString(out) {
				t.Errorf("%s: %v\n%s", block.Place(), err, out)
			}
			block.CheckOutput(t, command, out)
		}
	}
}
