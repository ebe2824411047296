package cluster

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
)

func TestAddNodeAsksAtATerminalBeforeItReplacesANode(t *testing.T) {
	for _, test := range []struct {
		args, answer string
		want         error
	}{
		{"node1=127.0.0.2", "no", cli.ErrNotConfirmed},
		{"node1=127.0.0.2", "yes", nil},
		{"node1=127.0.0.2 --yes", "no", nil},
		{"node2=127.0.0.2", "no", nil},
	} {
		dir := filepath.Join(t.TempDir(), "prod")
		env := map[string]string{"HONUA_CONTEXTS_FILE": dir + ".json"}
		getenv := func(name string) string { return env[name] }
		s := cli.NewSession(strings.NewReader(test.answer+"\n"), io.Discard, io.Discard, getenv)
		s.Interactive = true
		s.Flags.Output = "json"
		create := newClusterInitCommand(s)
		create.SetArgs([]string{"--dir", dir, "--repository", "file:///maps", "node1=127.0.0.1"})
		if err := create.ExecuteContext(t.Context()); err != nil {
			t.Fatal(err)
		}

		add := newClusterAddNodeCommand(s)
		add.SetArgs(append(strings.Fields(test.args), "--dir", dir))
		if err := add.Execute(); !errors.Is(err, test.want) {
			t.Errorf("%+v: %v", test, err)
		}
		nodes, err := os.ReadFile(filepath.Join(dir, "nodes.json"))
		changed := strings.Contains(string(nodes), "127.0.0.2")
		if err != nil || changed != (test.want == nil) {
			t.Errorf("%+v: the nodes are %s (%v)", test, nodes, err)
		}
	}
}
