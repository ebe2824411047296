//go:build system

package system

import (
	"errors"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/faults"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// A failing disk does not end a node, so it does not fail its stop either. The signal arrives while the node leaves Raft.
func TestNodeStopsInOrderJustAfterADiskError(t *testing.T) {
	c := harness.Start(t, harness.Options{})
	c.AwaitSettled("development")
	leader := c.Leader()
	n := c.Others(leader)[0]
	injection, err := faults.Inject(n.PID(), faults.FailSync(""), filepath.Dir(n.LogFile()))
	must(t, err)
	defer injection.Stop() //nolint:errcheck // the process has exited
	leader.CLI("environment", "pause", "development", "--reason", "a write").Expect(t, 0)
	harness.Eventually(t, harness.DeployWithin, func() error {
		if !strings.Contains(n.Log(), syscall.EIO.Error()) {
			return errors.New("the node has not met the error")
		}
		return nil
	})
	if err := n.End(syscall.SIGTERM); err != nil {
		t.Errorf("the node exits with %v", err)
	}
}
