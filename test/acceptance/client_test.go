package acceptance

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/pages"
)

// buildProgramOfTheManual builds the Go program of docs/reference/api.md in a module of its own.
func buildProgramOfTheManual(t *testing.T) string {
	const module = "github.com/honua-io/honua-gitops"
	root := pages.Root(t)
	dir := t.TempDir()
	read := func(name string) string {
		content, err := os.ReadFile(filepath.Join(root, name))
		if err != nil {
			t.Fatal(err)
		}
		return string(content)
	}
	_, source, _ := strings.Cut(read("docs/reference/api.md"), "```go\n")
	source, _, _ = strings.Cut(source, "```")
	if lines := strings.Count(source, "\n"); lines > 50 {
		t.Errorf("the program has %d lines", lines)
	}
	requirements := strings.Replace(read("go.mod"), module, "example.org/approve", 1) + fmt.Sprintf("\nrequire %s v0.0.0\nreplace %[1]s => %q\n", module, root)
	for name, content := range map[string]string{"main.go": source, "go.mod": requirements, "go.sum": read("go.sum")} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-C", dir).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return filepath.Join(dir, "approve")
}

// I3: the leader is killed at the moment at which the program sends it the approval.
func TestTheProgramOfTheManualApprovesOnceWhileTheLeaderIsKilled(t *testing.T) {
	t.Parallel()
	program := buildProgramOfTheManual(t)
	c := harness.Start(t, harness.Options{Environments: []string{production}, Unready: true})
	await(t, c, production, c.Repo.Commits()[0], awaiting)
	leader := c.Leader()
	commit := c.Repo.AddLayer(production, "roads")
	ctx, cancel := context.WithTimeout(t.Context(), 2*harness.DeployWithin)
	defer cancel()
	command := exec.CommandContext(ctx, program, production, commit)
	command.Env = []string{"HONUA_ADDRESS=" + leader.GRPC + "," + strings.Join(c.Addresses(), ",")}
	command.Stderr = t.Output()
	output, err := command.StdoutPipe()
	if err := errors.Join(err, command.Start()); err != nil {
		t.Fatal(err)
	}
	printed := bufio.NewReader(output)
	first, _ := printed.ReadString('\n')
	leader.Kill()
	rest, _ := io.ReadAll(printed)
	if err := command.Wait(); err != nil || !strings.HasPrefix(first, "approving") || !strings.Contains(string(rest), commit) {
		t.Fatalf("%v\n%s%s", err, first, rest)
	}
	again := exec.CommandContext(ctx, program, production, commit)
	again.Env = command.Env
	if out, err := again.CombinedOutput(); err != nil || !strings.HasPrefix(string(out), "serving") {
		t.Errorf("for a commit that is already served: %v\n%s", err, out)
	}
	d, err := recordOf(c, production, commit)
	if err != nil || d.GetState() != pb.DeploymentState_DEPLOYMENT_STATE_COMPLETED || len(d.GetApprovals()) != 1 {
		t.Errorf("when the program has ended: %v, %v", d, err)
	}
	if audit := c.CLI("audit", "list", "-o", "json").Expect(t, 0).Out; strings.Count(audit, `"deployment.approve"`) != 1 {
		t.Errorf("not one approval in the audit:\n%s", audit)
	}
}
