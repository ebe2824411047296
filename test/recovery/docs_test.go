//go:build unix

package recovery

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/pages"
)

// machine returns a shell as on the machine of a node. The program is in its PATH, and the node's files are used for
// the paths that the documentation names. Scripts in the folder programs replace other programs.
func machine(t *testing.T, c *harness.Cluster, n *harness.Node) (shell *pages.Shell, programs string) {
	t.Helper()
	programs = harness.Programs(t)
	return &pages.Shell{
		Dir:    c.Dir,
		Env:    []string{"PATH=" + programs + ":" + os.Getenv("PATH"), "HONUA_ADDRESS=" + strings.Join(c.Addresses(), ",")},
		Places: []string{"/etc/honua/appsettings.Production.json", n.SettingsFile(), "/var/honua/cluster", filepath.Join(n.Dir, "cluster")},
	}, programs
}

// typeAll runs all commands with a mark, and checks the output that their blocks show.
func typeAll(t *testing.T, shell *pages.Shell, mark string) (out string) {
	t.Helper()
	for _, block := range pages.Marked(t, mark) {
		for _, command := range block.Commands() {
			said, err := shell.Run(t, command)
			if err != nil {
				t.Fatalf("%s: %v", block.Place(), err)
			}
			block.CheckOutput(t, command, said)
			out += said
		}
	}
	return out
}

// poison appends an entry that no node can apply to the log of a stopped node, and returns its index.
func poison(t *testing.T, n *harness.Node) uint64 {
	t.Helper()
	store, err := raftboltdb.NewBoltStore(filepath.Join(n.Dir, "cluster", "raft.db"))
	if err != nil {
		t.Fatal(err)
	}
	var before raft.Log
	last, err := store.LastIndex()
	if err == nil {
		err = store.GetLog(last, &before)
	}
	data := []byte("no command")
	sum := sha256.Sum256(data)
	bad := raft.Log{Index: last + 1, Term: before.Term, Type: raft.LogCommand, Data: data, Extensions: sum[:]}
	if err = errors.Join(err, store.StoreLog(&bad), store.Close()); err != nil {
		t.Fatal(err)
	}
	return bad.Index
}

var halting = regexp.MustCompile(`cannot be applied: .*\(the entry is (\d+:[0-9a-f]{64})\)`)

// When every node halts at the same entry, all of them can skip it as the documentation describes, and the cluster
// continues.
func TestSkipAnEntryThatHaltsEveryNode(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{PollSeconds: 3600})
	served := c.AwaitServed("development", c.Repo.Commits()[0])
	c.AwaitEqualStates()
	for _, n := range c.Nodes {
		n.Kill()
	}
	at := map[uint64]bool{}
	for _, n := range c.Nodes {
		at[poison(t, n)] = true
	}
	if len(at) != 1 {
		t.Fatalf("the logs end at different indexes: %v", at)
	}
	for _, n := range c.Nodes {
		n.Start()
	}
	entry := awaitHalted(t, c)
	for _, n := range c.Nodes {
		n.Kill()
		shell, _ := machine(t, c, n)
		shell.Env = append(shell.Env, "ENTRY="+entry)
		shell.Input = "yes\n"
		if out := typeAll(t, shell, "skip"); !strings.Contains(out, n.ID+" skips entry "+entry) {
			t.Errorf("%s says %q", n.ID, out)
		}
	}
	for _, n := range c.Nodes {
		n.Start()
	}
	c.AwaitReady()
	if err := c.Nodes[0].Serves("development", served.GetActiveDigest()); err != nil {
		t.Error(err)
	}
	mainJob(t, c, "rivers")
	c.AwaitEqualStates()
}

// awaitHalted waits until so many nodes have halted that there is no quorum, and returns the entry that they name.
func awaitHalted(t *testing.T, c *harness.Cluster) (entry string) {
	t.Helper()
	harness.Eventually(t, harness.StartWithin, func() error {
		halted := 0
		for _, n := range c.Nodes {
			if m := halting.FindStringSubmatch(n.Log()); m != nil && !n.Running() {
				entry = m[1]
				halted++
			}
		}
		if halted < 2 {
			return fmt.Errorf("%d nodes have halted", halted)
		}
		return nil
	})
	return entry
}

// standIns replaces the programs of a machine with systemd by scripts. They ask the test to stop or start a node,
// which do then does.
func standIns(t *testing.T, n *harness.Node, programs, requests string) (do func(*harness.Node)) {
	t.Helper()
	verb := filepath.Join(programs, "verb")
	for name, script := range map[string]string{
		"sudo":       `exec "$@"`,
		"systemctl":  fmt.Sprintf("[ \"$2\" = honua ] || exit 5\necho \"$1\" > '%s'\nHONUA_NODE=%s\n%s", verb, n.ID, harness.RestartCommand(requests)),
		"journalctl": fmt.Sprintf("tail -n \"$4\" '%s'", n.LogFile()),
	} {
		write(t, filepath.Join(programs, name), "#!/bin/sh\n"+script+"\n", 0o755)
	}
	return func(n *harness.Node) {
		asked := strings.TrimSpace(read(t, verb))
		switch asked {
		case "stop":
			n.Stop()
		case "start":
			n.Start()
		default:
			t.Errorf("systemctl %s of %s", asked, n.ID)
		}
	}
}

// repair follows the documentation: a node with a damaged disk comes back with an empty one, and a support bundle is
// made of a node that does not run.
func repair(t *testing.T, c *harness.Cluster, n *harness.Node) {
	t.Helper()
	shell, programs := machine(t, c, n)
	requests := t.TempDir()
	do := standIns(t, n, programs, requests)
	harness.ServeRestarts(c, requests, do, func() string { return typeAll(t, shell, "repair") })
	n.AwaitReady()
	if _, err := os.Stat(filepath.Join(n.Dir, "cluster.damaged")); err != nil {
		t.Error(err)
	}
	c.AwaitEqualStates()
	n.Stop()
	typeAll(t, shell, "stopped")
	if made, err := filepath.Glob(filepath.Join(c.Dir, "honua-debug-*.tar.gz")); err != nil || len(made) != 1 {
		t.Errorf("bundles: %v, %v", made, err)
	}
}
