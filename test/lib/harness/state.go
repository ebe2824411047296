//go:build unix

package harness

import (
	"bytes"
	"os"
	"path/filepath"

	"github.com/honua-io/honua-gitops/fsm"
)

// ReplicatedState saves a backup of the cluster, and returns the state in it.
func (c *Cluster) ReplicatedState() *fsm.State {
	c.t.Helper()
	backup := filepath.Join(c.Dir, "replicated-state.snap")
	c.CLI("cluster", "snapshot", "save", backup).Expect(c.t, 0)
	content, err := os.ReadFile(backup)
	if err != nil {
		c.t.Fatal(err)
	}
	state, err := fsm.ReadSnapshot(bytes.NewReader(content))
	if err != nil {
		c.t.Fatal(err)
	}
	return state
}
