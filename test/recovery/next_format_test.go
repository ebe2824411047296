//go:build bulk

package recovery

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/view"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/logtext"
)

// A build that knows one more format runs beside the current one, and may lead it. The features of the new format
// stay off until every node knows it. Then one log entry enables the format (I11).
func TestMixedVersionsThenANewFormat(t *testing.T) {
	t.Parallel()
	next := harness.Build(t, "-tags", "honua_next_format")
	c := harness.Start(t, harness.Options{PollSeconds: 3600})
	c.AwaitServed("development", c.Repo.Commits()[0])
	format := settledFormat(t, c)
	backup := filepath.Join(c.Dir, "before.snap")
	c.CLI("cluster", "snapshot", "save", backup).Expect(t, 0)

	for i, n := range c.Nodes {
		n.Stop()
		n.Use(next)
		n.Start()
		n.AwaitReady()
		if i == len(c.Nodes)-1 {
			break
		}
		harness.Eventually(t, harness.StartWithin, func() error { return knows(clusterStatus(t, c), n.ID, format+1) })
		c.CLI("cluster", "transfer-leader", n.ID).Expect(t, 0) // the newer build leads the older ones
		mainJob(t, c, fmt.Sprint("mixed", i))
		checkMixed(t, c, format)
	}
	harness.Eventually(t, harness.StartWithin, func() error { return knows(clusterStatus(t, c), c.Nodes[len(c.Nodes)-1].ID, format+1) })
	checkReady(t, c, format)
	c.CLI("cluster", "finish-upgrade").Expect(t, 0)
	if s := clusterStatus(t, c); s.Format != format+1 {
		t.Errorf("format %d is enabled", s.Format)
	}
	mainJob(t, c, "upgraded")
	if details := pauses(t, c); details[len(details)-1] != fmt.Sprint("recorded in format ", format+1) {
		t.Errorf("the new feature is off: %q", details)
	}
	raised := slices.DeleteFunc(audited(t, c, "cluster.format"), func(r auditRecord) bool {
		return r.Detail != fmt.Sprintf("from %d to %d", format, format+1)
	})
	if len(raised) != 1 {
		t.Errorf("%d entries enabled the format", len(raised))
	}
	refuseOldBuild(t, c, next)
	// A backup in the earlier format can still be restored.
	c.CLI("cluster", "snapshot", "restore", backup, "--reason", "of the format before", "--yes").Expect(t, 0)
	c.AwaitReady()
	c.AwaitEqualStates()
}

// settledFormat waits until the newest format that the nodes know is enabled.
func settledFormat(t *testing.T, c *harness.Cluster) uint32 {
	t.Helper()
	var format uint32
	harness.Eventually(t, harness.StartWithin, func() error {
		s := clusterStatus(t, c)
		format = s.Format
		for _, n := range c.Nodes {
			if err := knows(s, n.ID, format); err != nil {
				return err
			}
		}
		return nil
	})
	return format
}

func knows(status view.ClusterStatus, node string, format uint32) error {
	if s := serverNamed(status, node); s != nil && s.Format == format {
		return nil
	}
	return fmt.Errorf("%s does not know format %d: %+v", node, format, status.Servers)
}

// checkMixed checks that no node uses a feature that only some nodes know, and that the operator sees which nodes are
// to be upgraded.
func checkMixed(t *testing.T, c *harness.Cluster, format uint32) {
	t.Helper()
	for _, detail := range pauses(t, c) {
		if strings.Contains(detail, fmt.Sprint("format ", format+1)) {
			t.Errorf("the new feature is on: %q", detail)
		}
	}
	if s := clusterStatus(t, c); s.Format != format {
		t.Errorf("format %d is enabled", s.Format)
	}
	for _, n := range c.Nodes {
		if strings.Contains(n.Log(), logtext.Halted) {
			t.Errorf("%s halted", n.ID)
		}
	}
	out := c.CLI("cluster", "status").Expect(t, 0).Out
	if !strings.Contains(out, "stay off until every node supports it; upgrade node") || !strings.Contains(out, "node3") {
		t.Errorf("the status does not name who is to be upgraded:\n%s", out)
	}
}

// checkReady checks that the new format stays disabled after all nodes support it, so that a downgrade is still
// possible. The status shows the command that finishes the upgrade.
func checkReady(t *testing.T, c *harness.Cluster, format uint32) {
	t.Helper()
	if s := clusterStatus(t, c); s.Format != format {
		t.Errorf("format %d was enabled by itself", s.Format)
	}
	if out := c.CLI("cluster", "status").Expect(t, 0).Out; !strings.Contains(out, "honua cluster finish-upgrade") {
		t.Errorf("the status does not name the command:\n%s", out)
	}
}

// refuseOldBuild checks a node that goes back to a build which does not know the enabled format. The node ends with
// a clear message, both with its own data directory and with an empty one. With the newer build it works again.
func refuseOldBuild(t *testing.T, c *harness.Cluster, next string) {
	t.Helper()
	n := c.Nodes[1]
	n.Stop()
	n.Use(harness.Binary(t))
	for _, empty := range []bool{false, true} {
		if empty {
			if err := os.RemoveAll(filepath.Join(n.Dir, "cluster")); err != nil {
				t.Fatal(err)
			}
		}
		before := len(n.Log())
		n.Start()
		harness.Eventually(t, harness.StartWithin, func() error {
			if n.Running() {
				return fmt.Errorf("it runs")
			}
			return nil
		})
		said := n.Log()[before:]
		if !strings.Contains(said, "upgrade this node") && !strings.Contains(said, "install the version that the other nodes run") {
			t.Errorf("empty=%t: it does not say what to do:\n%s", empty, said)
		}
	}
	n.Use(next)
	n.Start()
	n.AwaitReady()
	c.AwaitEqualStates()
}
