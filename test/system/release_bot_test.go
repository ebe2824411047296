//go:build system

package system

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/pages"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// botRun is one process of the release bot.
type botRun struct {
	command *exec.Cmd
	process *harness.Process
	log     string
}

// awaitOutput waits until the bot has printed one of the texts.
func (r botRun) awaitOutput(t *testing.T, texts ...string) {
	t.Helper()
	harness.Eventually(t, harness.StartWithin, func() error {
		out := read(t, r.log)
		for _, text := range texts {
			if strings.Contains(out, text) {
				return nil
			}
		}
		return fmt.Errorf("the bot has printed none of %q:\n%s", texts, out)
	})
}

func (r botRun) exitCode(t *testing.T) int {
	t.Helper()
	wait.Receive(t, r.process.Ended())
	return r.command.ProcessState.ExitCode()
}

// installBot follows the manual, which releases the first commit. It returns a function that starts the bot.
func installBot(t *testing.T, c *harness.Cluster) func(args ...string) botRun {
	dir := t.TempDir()
	for _, name := range []string{"proto", "deploy"} {
		must(t, os.Symlink(filepath.Join(pages.Root(t), name), filepath.Join(dir, name)))
	}
	cluster := []string{"HONUA_ADDRESS=" + strings.Join(c.Addresses(), ","), "HONUA_CA=" + c.CAFile()}
	shell := pages.Shell{Dir: dir, Env: append([]string{
		"PATH=" + harness.Programs(t) + ":" + os.Getenv("PATH"), "COMMIT=" + c.Repo.Commits()[0],
		"HONUA_CERT=" + c.Admin().Cert, "HONUA_KEY=" + c.Admin().Key,
	}, cluster...)}
	block := pages.One(t, "console bot")
	for _, line := range block.Commands() {
		out, err := shell.Run(t, line)
		must(t, err)
		block.CheckOutput(t, line, out)
	}
	token := strings.TrimSpace(read(t, filepath.Join(dir, "bot.token")))
	return func(args ...string) botRun {
		command := exec.Command("deploy/release-bot/release_bot.py", args...)
		command.Dir = dir
		command.Env = append([]string{"HONUA_TOKEN=" + token, "PYTHONPATH=stubs"}, cluster...)
		log := filepath.Join(t.TempDir(), "bot.log")
		process, err := harness.StartProcess(command, log)
		must(t, err)
		t.Cleanup(process.Kill)
		return botRun{command: command, process: process, log: log}
	}
}

// The bot works over TLS while leaders are killed, and two bots that undo one deployment cause one rollback (I3, I7).
func TestReleaseBot(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{
		Secure: true, Unready: true, Environments: []string{"production"},
		Policies: map[string]harness.Section{"production": {"RequiresApproval": true}},
	})
	c.Leader()
	bot := installBot(t, c)
	killLeader := func() {
		leader := c.Leader()
		leader.Kill()
		leader.Start()
	}

	// The pause keeps the bot watching while first the leader is lost, and then the quorum.
	c.CLI("environment", "pause", "production", "--reason", "test").Expect(t, 0)
	good := c.Repo.SetTitle("production", "Towns")
	release := bot("release", "production", good)
	release.awaitOutput(t, "approved")
	leader := c.Leader()
	follower := c.Others(leader)[0]
	leader.Kill()
	follower.Kill()
	release.awaitOutput(t, "retrying: no quorum")
	leader.Start()
	follower.Start()
	c.Leader()
	c.CLI("environment", "resume", "production").Expect(t, 0)
	if release.exitCode(t) != 0 {
		t.Fatal(read(t, release.log))
	}
	target := c.AwaitServed("production", good).GetActiveDeploymentId()

	// A commit that changes no deployed files has no deployment of its own. If the bot's check command (here `false`)
	// fails for such a commit, the bot must not roll back the deployment of an earlier commit.
	c.Repo.Write("README.md", "Towns.")
	bot("release", "production", c.Repo.Commit("Describe it"), "false").awaitOutput(t, "nothing was rolled back, because "+target)

	checked := bot("release", "production", c.Repo.SetTitle("production", "Broken"), "false")
	checked.awaitOutput(t, "serving")
	killLeader()
	checked.awaitOutput(t, "rolled back to "+target)
	if checked.exitCode(t) != 1 {
		t.Error("a release that failed its check is reported as a success")
	}

	// The rollback has put the layer on hold, which only a person may accept or end (I39).
	unchecked := c.Repo.SetTitle("production", "Unchecked")
	held := bot("release", "production", unchecked)
	held.awaitOutput(t, "is not approved, because cities is on hold")
	if held.exitCode(t) != 1 {
		t.Error("a release that is on hold is reported as a success")
	}
	endHold := func() { c.CLI("environment", "end-hold", "production", "cities", "--reason", "fixed").Expect(t, 0) }
	endHold()
	check := filepath.Join(t.TempDir(), "check")
	bot("release", "production", unchecked, check).awaitOutput(t, "nothing was approved")
	must(t, os.WriteFile(check, []byte("#!/no/such/interpreter\n"), 0o700))
	bot("release", "production", unchecked, check).awaitOutput(t, "rolled back to "+target)

	endHold()
	bad := c.Repo.SetTitle("production", "Wrong")
	bot("release", "production", bad).awaitOutput(t, "serving")
	incident := c.AwaitServed("production", bad).GetActiveDeploymentId()
	first := bot("undo", "production", incident)
	second := bot("undo", "production", incident)
	killLeader()
	if first.exitCode(t)+second.exitCode(t) != 1 {
		t.Errorf("exactly one bot has to succeed:\n%s\n%s", read(t, first.log), read(t, second.log))
	}
	bot("undo", "production", incident).awaitOutput(t, `ABORTED: environment "production" serves `+target)

	activations, err := c.Activations("production")
	must(t, err)
	kinds := map[string]int{}
	for _, a := range activations {
		kinds[a.GetKind()]++
	}
	if kinds["deploy"] != 5 || kinds["rollback"] != 3 {
		t.Errorf("activations: %v, want 5 deployments and 3 rollbacks", kinds)
	}
}
