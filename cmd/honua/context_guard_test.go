package main

import (
	"net"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/internal/network/connection"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// withContext returns environment variables whose current context is production, at an address.
func withContext(t *testing.T, address string) map[string]string {
	t.Helper()
	variables := map[string]string{connection.EnvContextsFile: filepath.Join(t.TempDir(), "contexts.json")}
	err := connection.NewStore(lookupIn(variables)).Update(func(all *connection.Contexts) error {
		all.Current = "production"
		all.ByName["production"] = &connection.Context{Addresses: []string{address}}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return variables
}

func lookupIn(variables map[string]string) func(string) string {
	return func(name string) string { return variables[name] }
}

func TestAChangeThroughAnImplicitContextAsksWhileDevRuns(t *testing.T) {
	var changes atomic.Int32
	api := sampleAPI()
	api.approve = func(*pb.ApproveDeploymentRequest) (*pb.ApproveDeploymentResponse, error) {
		changes.Add(1)
		return &pb.ApproveDeploymentResponse{}, nil
	}
	production := api.serve(t)
	_, port, _ := net.SplitHostPort(production)
	const (
		approve = "deployment approve production-20261121-143022 --async"
		dev     = "127.0.0.1:7700"
	)
	for name, test := range map[string]struct {
		line, dev, answer     string
		script, stopped, asks bool
		changes               int32
	}{
		"declined":              {line: approve, dev: dev, answer: "\n", asks: true},
		"confirmed":             {line: approve, dev: dev, answer: "yes\n", asks: true, changes: 1},
		"--context":             {line: approve + " --context production", dev: dev, changes: 1},
		"--address":             {line: approve + " --address " + production, dev: dev, changes: 1},
		"a script":              {line: approve, dev: dev, script: true, changes: 1},
		"dev has stopped":       {line: approve, dev: dev, stopped: true, changes: 1},
		"the context is of dev": {line: approve, dev: "localhost:" + port, changes: 1},
		"without a request id":  {line: "cluster transfer-leader", dev: dev, asks: true},
		"a read":                {line: "status", dev: dev},
	} {
		env := lookupIn(withContext(t, production))
		unmark, err := connection.NewStore(env).MarkDevCluster(t.Context(), []string{test.dev})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(unmark)
		if test.stopped {
			unmark()
		}
		var out strings.Builder
		s := cli.NewSession(strings.NewReader(test.answer), &out, &out, env)
		s.Interactive = !test.script
		code := run(t.Context(), s, strings.Fields(test.line))
		asked := strings.Contains(out.String(), "honua dev is running")
		named := strings.Contains(out.String(), "Context: production")
		declined := test.asks && test.changes == 0
		if changed := changes.Swap(0); asked != test.asks || changed != test.changes || !named || (code != cli.ExitDone) != declined {
			t.Errorf("%s: exit code %d, %d changes:\n%s", name, code, changed, &out)
		}
	}
}

// A new command has to be classified, or it would change a cluster without asking.
func TestEveryOperatingCommandIsClassified(t *testing.T) {
	harmless := []string{
		"list", "show", "status", "history", "plan", "watch", "wait", "drift", "members", "ok-to-stop", "inspect", "save", "export", "verify", "bundle", "ui", "whoami",
		"login", "logout", "recover", "rejoin", "init", "add-node", // these change local files only
	}
	var check func(*cobra.Command)
	check = func(cmd *cobra.Command) {
		if cmd.CommandPath() == "honua cluster apply" { // its directory names the cluster, and it always asks
			return
		}
		if !cmd.HasSubCommands() && cli.ChangesCluster(cmd) == slices.Contains(harmless, cmd.Name()) {
			t.Errorf("%s: either annotate it with cli.MarkChangesCluster, or list it as harmless", cmd.CommandPath())
		}
		for _, child := range cmd.Commands() {
			check(child)
		}
	}
	for _, cmd := range newRootCommand(testSession()).Commands() {
		if cmd.GroupID == groupOperate && cmd.Name() != "context" {
			check(cmd)
		}
	}
}

func TestDevWarnsIfCommandsGoElsewhere(t *testing.T) {
	for want, variables := range map[string][]map[string]string{
		"the current context is production, so commands go to node1:7700": {withContext(t, "node1:7700")},
		"HONUA_ADDRESS is set, so commands go to node2:7700":              {{connection.EnvAddress: "node2:7700"}},
		"": {nil, withContext(t, "localhost:8700")},
	} {
		for _, one := range variables {
			got := cli.NewSession(nil, nil, nil, lookupIn(one)).ElsewhereWarning([]string{"127.0.0.1:8700"})
			if !strings.Contains(got, want) || (got == "") != (want == "") {
				t.Errorf("got %q, want %q", got, want)
			}
		}
	}
}
