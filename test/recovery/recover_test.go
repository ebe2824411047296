package recovery

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/pages"
)

// A majority of the disks is lost. One node continues alone, and the others join it with empty disks. Then one disk
// is damaged, and its node also comes back with an empty one. All of this follows the documentation.
func TestRecoverALostMajority(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{PollSeconds: 3600})
	served := c.AwaitServed("development", c.Repo.Commits()[0])
	survivor := c.Nodes[1]
	for _, n := range c.Nodes {
		n.Kill()
	}
	shell, _ := machine(t, c, survivor)
	command := pages.Marked(t, "recover")[0].Commands()[0]
	asked, err := shell.Run(t, command)
	if err == nil || !strings.Contains(asked, "Plan: node2 becomes the only member") || !strings.Contains(asked, "Taken out       node1, node3") {
		t.Errorf("without an answer: %v, %q", err, asked)
	}
	shell.Input = "yes\n"
	typeAll(t, shell, "recover")
	survivor.Start()
	survivor.AwaitReady()
	if err := survivor.Serves("development", served.GetActiveDigest()); err != nil {
		t.Error(err)
	}
	for _, n := range c.Others(survivor) {
		if err := os.RemoveAll(filepath.Join(n.Dir, "cluster")); err != nil {
			t.Fatal(err)
		}
		n.Start()
	}
	c.AwaitReady()
	commit := c.Repo.AddLayer("development", "rivers")
	c.CLI("environment", "sync", "development").Expect(t, 0)
	c.AwaitServed("development", commit)
	c.AwaitEqualStates()
	if said, err := shell.Run(t, command); err == nil || !strings.Contains(said, "another process is using") {
		t.Errorf("of a node that runs: %v, %q", err, said)
	}
	for _, n := range c.Nodes {
		n.AwaitVoter() // with only two voters, the loss of one disk is the loss of the quorum
	}
	repair(t, c, c.Others(survivor)[0])
}
