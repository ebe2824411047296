//go:build unix

// Package program shows that Go programs for the latest release also work with the current build.
package program

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

func TestMain(m *testing.M) { os.Exit(harness.Main(m)) }

// A program for the released packages works with a new cluster, whether it is built with the released packages or with
// the current ones.
func TestProgramsGoOnWorking(t *testing.T) {
	top, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	t.Run("current packages", func(t *testing.T) { checkProgramWorks(t, top) })
	t.Run("released packages", func(t *testing.T) { checkProgramWorks(t, released.Source(t, released.Newest)) })
}

// checkProgramWorks builds the sample API client, and runs it against a new cluster. `source` is the folder of the
// Honua module that the client is built with.
func checkProgramWorks(t *testing.T, source string) {
	t.Helper()
	program := build(t, source)
	c := harness.Start(t, harness.Options{
		Unready: true, Policies: map[string]harness.Section{"development": {"RequiresApproval": true}},
	})
	c.AwaitSettings()
	out, err := exec.CommandContext(t.Context(), program, c.Nodes[0].GRPC, "development", "1").CombinedOutput()
	if err != nil || !strings.HasSuffix(string(out), "on 3 servers\n") {
		t.Fatalf("%v: %s", err, out)
	}
}

// build builds the program as other people do: in a separate module, which requires this one from a folder.
func build(t *testing.T, source string) string {
	t.Helper()
	const module = "github.com/honua-io/honua-gitops"
	dir := t.TempDir()
	for from, to := range map[string]string{
		"client/main.go": "main.go", filepath.Join(source, "go.mod"): "go.mod", filepath.Join(source, "go.sum"): "go.sum",
	} {
		content, err := os.ReadFile(from)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, to), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	// The program uses the requirements of this module, so that the go command does not look for other versions.
	for _, args := range [][]string{
		{"mod", "edit", "-module=example.com/client", "-require=" + module + "@v0.0.0", "-replace=" + module + "=" + source},
		{"build", "-buildvcs=false", "-o", "client", "."},
	} {
		command := exec.CommandContext(t.Context(), "go", args...)
		command.Dir = dir
		command.Env = append(os.Environ(), "GOWORK=off", "CGO_ENABLED=0")
		if out, err := command.CombinedOutput(); err != nil {
			t.Fatalf("go %s: %v\n%s", args[0], err, out)
		}
	}
	return filepath.Join(dir, "client")
}
