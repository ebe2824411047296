package main

import (
	"os"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestVersionFlagEqualsTheCommand(t *testing.T) {
	for _, format := range []string{"table", "json"} {
		got := honua(t, "--version", "-o", format)
		if want := honua(t, "version", "-o", format); got != want || got.out == "" {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}

func TestDurationFlagsAcceptDays(t *testing.T) {
	for line, flag := range map[string]string{"token create": "ttl", "tls client": "valid", "status": "timeout"} {
		command, _, err := newRootCommand(testSession()).Find(strings.Fields(line))
		if err == nil {
			err = command.ParseFlags([]string{"--" + flag, "2d1h"})
		}
		if err != nil {
			t.Fatal(line, err)
		}
		if got := command.Flag(flag).Value.String(); got != "49h0m0s" {
			t.Errorf("%s --%s is %s", line, flag, got)
		}
	}
}

// serveEnvironments starts an API with one deployment in staging and one in production, of which it lists those named.
func serveEnvironments(t *testing.T, names ...string) string {
	t.Helper()
	api := &fakeAPI{deployments: []*pb.Deployment{
		{Id: "staging-1", Environment: "staging", Message: "Add\troads\nand more", State: pb.DeploymentState_DEPLOYMENT_STATE_PENDING},
		{Id: "production-1", Environment: "production"},
	}}
	for _, name := range names {
		api.environments = append(api.environments, &pb.Environment{Name: name})
	}
	return api.serve(t)
}

func TestEnvironmentIsOptionalOnlyForReading(t *testing.T) {
	one := serveEnvironments(t, "staging")
	two := serveEnvironments(t, "production", "staging")
	const choose = "choose an environment with -e: production, staging"
	for _, test := range []struct{ address, line, problem string }{
		{one, "environment show", ""},
		{serveEnvironments(t), "environment show", "no environment that you can see"},
		{two, "environment show -e staging", ""},
		{two, "environment sync -e staging --async", ""},
		{two, "environment show", choose},
		{two, "environment drift", choose},
		{two, "deployment plan", choose},
		{two, "deployment show", choose},
		{two, "environment show production -e staging", "wrong number of arguments"},
		{one, "environment sync", "an argument is missing"},
		{one, "environment resume", "name one environment, or --all"},
		{one, "environment resume --all -e staging", "name one environment, or --all"},
		{two, "capture list roads", choose},
		{two, "deployment rollback --dry-run", choose},
		{one, "capture erase roads --reason why", "--environment is required"},
		{one, "deployment approve", "an argument is missing"},
		{one, "deployment rollback --reason why", "--environment is required"},
	} {
		got := honua(t, append(strings.Fields(test.line), "--address", test.address)...)
		if (got.code == cli.ExitDone) != (test.problem == "") || !strings.Contains(got.err, test.problem) {
			t.Errorf("honua %s: %+v, want %q", test.line, got, test.problem)
		}
	}
	got := honua(t, "deployment", "history", "--address", one)
	if !strings.Contains(got.out, "staging-1") || strings.Contains(got.out, "production-1") {
		t.Errorf("the history of the only environment: %+v", got)
	}
}

func TestCompletionOffersEnvironmentsAndDeployments(t *testing.T) {
	address := serveEnvironments(t, "production", "staging")
	t.Chdir(t.TempDir())
	if got := honua(t, "init", "."); got.code != cli.ExitDone {
		t.Fatal(got.err)
	}
	for line, want := range map[string]string{
		"environment show ":                    "production\nstaging\n",
		"environment show staging ":            "",
		"audit list -e p":                      "production\n",
		"deployment approve s":                 "staging-1\tPending: Add roads\n",
		"deployment rollback -e staging --to ": "staging-1\tPending: Add roads\n",
		"validate -e d":                        "development\n",
	} {
		got := honua(t, append([]string{"__complete", "--address", address}, strings.Split(line, " ")...)...)
		if !strings.HasPrefix(got.out, want+":") {
			t.Errorf("honua %s: got %q, want %q", line, got.out, want)
		}
	}
}

// readingCommands returns a command line without -e for each command below parent that only reads, and whose -e has
// no default.
func readingCommands(parent *cobra.Command) (lines []string) {
	for _, command := range parent.Commands() {
		lines = append(lines, readingCommands(command)...)
		hasDryRun := command.Flags().Lookup("dry-run") != nil
		flag := command.Flags().Lookup("environment")
		if flag == nil || flag.DefValue != "" || (cli.ChangesCluster(command) && !hasDryRun) {
			continue
		}
		line := strings.TrimPrefix(command.CommandPath(), "honua ")
		if hasDryRun {
			line += " --dry-run"
		}
		for _, flag := range []string{"commit", "reason"} {
			if command.Flags().Lookup(flag) != nil {
				line += " --" + flag + " abcdef0"
			}
		}
		if strings.Contains(command.Use, "LAYER") {
			line += " roads"
		}
		lines = append(lines, line)
	}
	return lines
}

func TestReadingCommandsNeedNoEnvironmentIfThereIsOne(t *testing.T) {
	t.Parallel()
	cluster := &cobra.Command{Use: "honua"}
	for _, command := range newRootCommand(testSession()).Commands() {
		if command.GroupID == groupOperate {
			cluster.AddCommand(command)
		}
	}
	lines := readingCommands(cluster)
	if len(lines) < 12 {
		t.Fatalf("found only %q", lines)
	}
	address := serveEnvironments(t, "staging")
	for _, line := range lines {
		t.Run(line, func(t *testing.T) {
			t.Parallel()
			// The API lacks most methods, and its watches never end. But no command may refuse its command line.
			if got := honuaAt(t, address, line+" --timeout 500ms"); strings.Contains(got.err, "--help") {
				t.Error(got.err)
			}
		})
	}
}

func TestHelpOpensWithTheFiveTasks(t *testing.T) {
	const screenLines = 24
	screen := strings.Join(strings.Split(honua(t, "--help").out, "\n")[:screenLines], "\n")
	for _, command := range []string{"dev", "diff", "layer add", "deployment approve", "deployment rollback"} {
		if !strings.Contains(screen, "honua "+command+" ") {
			t.Errorf("the first screen lacks honua %s:\n%s", command, screen)
		}
	}
}

func TestInitSuggestsAnEnvironmentWithApprovals(t *testing.T) {
	t.Chdir(t.TempDir())
	created := honua(t, "init", ".")
	if err := os.RemoveAll("environments"); err != nil {
		t.Fatal(err)
	}
	for _, got := range []outcome{created, honua(t, "init", ".")} {
		if !strings.Contains(got.out, "honua dev --repo . -e production\n") {
			t.Errorf("%+v", got)
		}
	}
}
