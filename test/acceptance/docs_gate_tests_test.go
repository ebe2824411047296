//go:build unix

package acceptance

import (
	"bufio"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/pages"
)

// testedSite is a cluster of three nodes whose production waits for the guide's test. CI has the role deployer@staging alone.
type testedSite struct {
	*harness.Cluster

	t *testing.T
	// admin, approver and job are shells in a clone of the repository.
	admin, approver, job pages.Shell
}

func newTestedSite(t *testing.T) *testedSite {
	origin := t.TempDir()
	clone := t.TempDir()
	c := harness.Start(t, harness.Options{
		Environments: []string{production, "staging"}, Secure: true, Idle: true,
		RepositoryOf: func(string) string { return "file://" + origin },
	})
	env := append(typist(harness.Programs(t)), "ORIGIN="+origin, "HONUA_ADDRESS="+strings.Join(c.Addresses(), ","), "HONUA_CA="+c.CAFile(), "CURL_CA_BUNDLE="+c.CAFile())
	s := &testedSite{Cluster: c, t: t}
	s.admin = pages.Shell{Dir: clone, Env: append(slices.Clip(env), "HONUA_CERT="+c.Admin().Cert, "HONUA_KEY="+c.Admin().Key)}
	s.run(&s.admin, `honua init . && git init -q --bare "$ORIGIN" && git remote add origin "$ORIGIN" && git push -u origin main`)
	for _, n := range c.Nodes {
		n.Start()
	}
	c.Leader()
	s.run(&s.admin, "honua deployment approve "+awaitState(t, c, production, s.run(&s.admin, "git rev-parse HEAD"), "AwaitingApproval").ID)
	withRole := func(name, role string) pages.Shell {
		token := s.run(&s.admin, "honua token create --identity "+name+" --role "+role+" 2>/dev/null")
		return pages.Shell{Dir: clone, Env: append(slices.Clip(env), "HONUA_TOKEN="+token)}
	}
	s.job = withRole("ci", "deployer@staging")
	s.approver = withRole("grace", "approver")

	if err := os.WriteFile(filepath.Join(clone, ".gitops", "deployment-policy.yaml"), []byte(pages.One(t, "yaml tests").Text), 0o600); err != nil {
		t.Fatal(err)
	}
	policy := s.push("cp " + filepath.Join(pages.Root(t), "deploy/ci/smoke.sh") + " .")
	s.run(&s.admin, "honua deployment approve "+awaitState(t, c, production, policy, "AwaitingApproval").ID)
	return s
}

func (s *testedSite) run(shell *pages.Shell, command string) string {
	s.t.Helper()
	out, err := shell.Run(s.t, command)
	if err != nil {
		s.t.Fatal(err)
	}
	return strings.TrimSpace(out)
}

// expect runs a command, and checks its exit code and a part of its output.
func (s *testedSite) expect(shell *pages.Shell, command, code, text string) {
	s.t.Helper()
	if out := s.run(shell, command+" 2>&1 && echo exit 0 || echo exit $?"); !strings.HasSuffix(out, "exit "+code) || !strings.Contains(out, text) {
		s.t.Errorf("%s: want exit %s and %q, got:\n%s", command, code, text, out)
	}
}

// push commits what a command has changed.
func (s *testedSite) push(command string) (commit string) {
	s.t.Helper()
	return s.run(&s.admin, command+" >/dev/null 2>&1 && git add -A && git commit -qm Change && git push -q && git rev-parse HEAD")
}

// addLayer pushes a new layer, and approves it, so that it waits only at the gate.
func (s *testedSite) addLayer(id string) (commit string) {
	s.t.Helper()
	commit = s.push(`mkdir -p data && printf 'name,lon,lat\n` + id + `,8.5,47.5\n' > data/` + id + ".csv && honua layer add data/" + id + ".csv")
	awaitState(s.t, s.Cluster, "staging", commit, "Completed")
	s.run(&s.admin, "honua environment sync production --async")
	s.run(&s.approver, "honua environment sync production >/dev/null && honua deployment approve -e production --async --commit "+commit)
	awaitState(s.t, s.Cluster, production, commit, "Pending")
	return commit
}

// runBlock runs the commands of one of the guide's blocks.
func (s *testedSite) runBlock(shell *pages.Shell, block pages.Block, variable string) {
	s.t.Helper()
	for _, command := range block.Commands() {
		block.CheckOutput(s.t, command, s.run(shell, variable+"; "+command))
	}
}

func TestDocumentedTestsAtAGate(t *testing.T) {
	t.Parallel()
	s := newTestedSite(t)
	blocks := slices.DeleteFunc(pages.Of(t, "docs/guides/staging.md"), func(b pages.Block) bool { return b.Info != "console tests" })

	commit := s.addLayer("stations")
	test := "honua deployment test smoke -e staging --commit " + commit
	s.expect(&s.admin, "honua deployment show -e production", "0", "smoke")
	s.expect(&s.job, "honua deployment test smok -e staging --passed --commit "+commit, "1", "the expected tests are smoke")
	s.expect(&s.job, test+" --passed --url 'javascript:alert(1)'", "1", "HTTP or HTTPS URL")
	s.expect(&s.job, test+" -- ./no-such-test", "1", "nothing was reported")
	s.run(&s.job, "env > ../given")
	s.expect(&s.job, test+` -- sh -c 'echo added $(env | grep ^HONUA_ | grep -vxFf ../given | cut -d= -f1 | sort); exit 7'`, "7", "added HONUA_DEPLOYMENT HONUA_URL\n")
	failed := awaitState(t, s.Cluster, production, commit, "AwaitingApproval")
	s.expect(&s.admin, "honua deployment show "+failed.ID, "0", "untested:smoke:failed")
	if _, err := s.job.Run(t, "honua deployment approve --accept untested:smoke:failed "+failed.ID); err == nil {
		t.Fatal("the job approved a deployment")
	}
	s.interrupt(test)

	// The failure outlives the leader, and a rerun replaces it.
	leader := s.Leader()
	leader.Kill()
	s.Leader()
	awaitState(t, s.Cluster, production, commit, "AwaitingApproval")
	s.runBlock(&s.job, blocks[0], "COMMIT="+commit)
	awaitState(t, s.Cluster, production, commit, "Completed")
	leader.Start()
	leader.AwaitReady()

	s.expect(&s.job, "honua deployment test smoke -e staging --commit "+s.push("touch NOTES.md")+" -- false", "0", "needs no test")
	s.runBlock(&s.approver, blocks[1], "HOTFIX="+s.addLayer("piers"))
	s.CheckJournals(production)
}

// interrupt ends the command while its test runs. The test gets the signal, and nothing is reported.
func (s *testedSite) interrupt(test string) {
	command := exec.CommandContext(s.t.Context(), "sh", "-c", "exec "+test+` -- sh -c 'trap "echo stopped; exit 0" TERM; echo started; while :; do sleep 0.1; done'`)
	command.Env = s.job.Env
	output, err := command.StdoutPipe()
	if err == nil {
		err = command.Start()
	}
	if err != nil {
		s.t.Fatal(err)
	}
	var printed []string
	for lines := bufio.NewScanner(output); lines.Scan(); {
		printed = append(printed, lines.Text())
		if lines.Text() == "started" {
			_ = command.Process.Signal(syscall.SIGTERM) // Wait says if it has ended
		}
	}
	if err := command.Wait(); err == nil || !slices.Equal(printed, []string{"started", "stopped"}) {
		s.t.Errorf("an interrupted test printed %q, and ended with %v", printed, err)
	}
}
