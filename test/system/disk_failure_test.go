//go:build system && slow

package system

import (
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/test/lib/faults"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/logtext"
)

// leaves waits until a node has left the cluster because its disk takes no writes, and checks that it says why, and goes on
// serving. since is the length of its log before.
func leaves(t *testing.T, n *harness.Node, since int, says ...string) {
	t.Helper()
	harness.Eventually(t, harness.StartWithin, func() error {
		if !strings.Contains(n.Log()[since:], "this node serves what it has") {
			return fmt.Errorf("%s has not left the cluster", n.ID)
		}
		return nil
	})
	for _, text := range says {
		if !strings.Contains(n.Log()[since:], text) {
			t.Errorf("%s left and does not say %q", n.ID, text)
		}
	}
	if r, err := n.Get(t.Context(), "/ogc/collections"); err != nil || r.Code != http.StatusOK {
		t.Errorf("%s does not serve its layers: %+v, %v", n.ID, r, err)
	}
}

// startUnwritable starts a node whose disk cannot be written, and checks that it logs the cause and serves its layers.
func startUnwritable(t *testing.T, n *harness.Node, cause string) {
	t.Helper()
	since := len(n.Log())
	n.Start()
	leaves(t, n, since, cause)
}

// A node whose disk fails, is full or is read-only leaves the cluster, says why, and goes on serving. The other nodes
// continue, and the node takes part again when its disk can be written: by itself, unless the file system has to be repaired.
// It stays ready until the others serve a later version (I23).
func TestFailingDisk(t *testing.T) {
	c, disks := onDisks(t)
	t.Run("fsync of the leader", func(t *testing.T) {
		n := c.Leader()
		since := len(n.Log())
		fault := inject(t, n, faults.FailSync(logOf(n)))
		c.Repo.SetTitle(development, "a commit that the disk does not take")
		leaves(t, n, since, "a write to this node's disk failed: raft.db", "input/output error")
		goesOn(t, c, n, func() { must(t, fault.Stop()) })
	})
	t.Run("fsync of the journal", func(t *testing.T) {
		n := follower(c)
		since := len(n.Log())
		fault := inject(t, n, faults.FailSync(filepath.Join(n.Dir, "cluster", "journal.jsonl")))
		c.Repo.SetTitle(development, "an activation that cannot be journalled")
		leaves(t, n, since, "the activation journal", "input/output error")
		goesOn(t, c, n, func() { must(t, fault.Stop()) })
	})
	t.Run("full", func(t *testing.T) {
		n := follower(c)
		since := len(n.Log())
		must(t, disks[n.ID].Fill())
		commit := c.Repo.SetTitle(development, "a commit that has no room")
		leaves(t, n, since, "a write to this node's disk failed", "no space left on device")
		servedBy(t, c, commit, c.Others(n)...)
		n.Stop()
		startUnwritable(t, n, "no space left on device")
		n.AwaitReadiness(t, harness.StartWithin, http.StatusServiceUnavailable, `"outdated"`, "no space left on device")
		goesOn(t, c, n, func() { must(t, disks[n.ID].MakeRoom()) })
	})
	t.Run("read-only", func(t *testing.T) {
		n := follower(c)
		since := len(n.Log())
		must(t, disks[n.ID].MakeReadOnly())
		commit := c.Repo.SetTitle(development, "a commit that must not be written")
		leaves(t, n, since, "a write to this node's disk failed", "read-only file system")
		servedBy(t, c, commit, c.Others(n)...)
		n.Stop()
		startUnwritable(t, n, "read-only file system")
		n.AwaitReadiness(t, harness.StartWithin, http.StatusServiceUnavailable, `"outdated"`, "read-only file system")
		goesOn(t, c, n, func() {
			n.Stop() // a file system in use cannot be repaired
			must(t, disks[n.ID].Restore())
		})
	})
	t.Run("read-only with the active version", func(t *testing.T) {
		n := follower(c)
		n.Stop()
		must(t, disks[n.ID].MakeReadOnly())
		startUnwritable(t, n, "read-only file system")
		n.AwaitReadiness(t, harness.StartWithin, http.StatusOK, "read-only file system")
		goesOn(t, c, n, func() {
			n.AwaitReadiness(t, harness.StartWithin, http.StatusServiceUnavailable, `"outdated"`)
			n.Stop()
			must(t, disks[n.ID].Restore())
		})
	})
}

// If its disk hangs, a leader hands over, and a follower falls behind and says why. A process or a machine that stands
// still for a while is not taken for a hanging disk.
func TestHangingDisk(t *testing.T) {
	c := harness.Start(t, harness.Options{})
	t.Run("of a follower", func(t *testing.T) {
		n := follower(c)
		fault := inject(t, n, faults.HangSync(logOf(n), time.Hour))
		servedBy(t, c, c.Repo.SetTitle(development, "while a follower hangs"), c.Others(n)...)
		harness.Eventually(t, harness.StartWithin, func() error {
			r, err := n.Get(t.Context(), "/health/ready")
			if err == nil && !strings.Contains(r.Header.Get("Honua-Stale"), "disk-hangs") {
				err = fmt.Errorf("%d: %s", r.Code, r.Body)
			}
			return err
		})
		namesDisk(t, c, n, "its disk hangs")
		goesOn(t, c, n, func() { must(t, fault.Stop()) })
	})
	t.Run("of the leader", func(t *testing.T) {
		n := c.Leader()
		fault := inject(t, n, faults.HangSync(logOf(n), time.Hour))
		c.Repo.SetTitle(development, "while the leader hangs")
		harness.Eventually(t, harness.StartWithin, func() error {
			// Whether it has to exit after its handover depends on how many writes wait for the disk.
			status, err := n.Status(t.Context())
			steppedDown := err == nil && status.GetLeaderId() != n.ID
			if !steppedDown && !strings.Contains(n.Log(), logtext.ProcessExits) {
				return fmt.Errorf("%s goes on leading", n.ID)
			}
			return nil
		})
		must(t, fault.Stop())
		if strings.Contains(n.Log(), logtext.ProcessExits) {
			ends(t, n, "this leader hands over", "the leader's log is stalled", "the disk may hang")
		}
		goesOn(t, c, n, func() {})
	})
	t.Run("a stopped process is none", func(t *testing.T) {
		standStill(t, c, c.Leader())
	})
	t.Run("a suspended machine is none", func(t *testing.T) {
		standStill(t, c, c.Nodes...)
	})
}

// stillFor is longer than the watchdog waits.
const stillFor = 4 * time.Second

// standStill stops processes for a while, and checks that all of them continue afterwards.
func standStill(t *testing.T, c *harness.Cluster, nodes ...*harness.Node) {
	t.Helper()
	for _, n := range nodes {
		must(t, syscall.Kill(n.PID(), syscall.SIGSTOP))
	}
	harness.Pause(t.Context(), stillFor)
	for _, n := range nodes {
		must(t, syscall.Kill(n.PID(), syscall.SIGCONT))
	}
	c.AwaitServed(development, c.Repo.SetTitle(development, "after "+t.Name()))
	for _, n := range c.Nodes {
		if !n.Running() || strings.Contains(n.Log()[lastStart(n):], logtext.WatchdogFired) {
			t.Errorf("%s: the watchdog took a stopped process for a hanging disk", n.ID)
		}
	}
	c.AwaitEqualStates()
}

// lastStart returns where the log of a node's current process begins.
func lastStart(n *harness.Node) int {
	return strings.LastIndex(n.Log(), "Honua GitOps starting")
}
