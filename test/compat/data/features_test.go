//go:build linux

package data_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/honua-io/honua-gitops/test/compat/data"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// A version is read in its own dialect (I6). The indexes are deleted, so that this build has to import every file.
func TestClustersServeTheReleasedFeatures(t *testing.T) {
	for _, name := range data.Clusters() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := data.Open(t, name)
			removeFromNodes(t, c, "cluster/index")
			start(c)
			wantReleasedFeatures(t, c, name)
			finishUpgrade(t, c)
			wantReleasedFeatures(t, c, name)
		})
	}
}

// The new cluster cannot reach the repository, so all that it serves comes from the backup.
func TestBackupsServeTheReleasedFeatures(t *testing.T) {
	for _, name := range data.Clusters() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := data.Open(t, name)
			removeFromNodes(t, c, "cluster", "state", "approvals")
			c.Repo.Hide()
			for _, n := range c.Nodes {
				n.Start()
			}
			c.Leader()
			c.AwaitSettings()
			backup := filepath.Join(t.TempDir(), "backup.snap")
			if err := os.WriteFile(backup, data.File(t, name, "backup.snap"), 0o600); err != nil {
				t.Fatal(err)
			}
			c.CLI("cluster", "snapshot", "restore", backup, "--reason", "a test", "--force", "--yes").Expect(t, 0)
			c.CLI("environment", "resume", "--all").Expect(t, 0) // without a head, the layers are private until then
			wantReleasedFeatures(t, c, name)
		})
	}
}

// wantReleasedFeatures waits until every running node serves what a released build served of a recorded cluster.
func wantReleasedFeatures(t *testing.T, c *harness.Cluster, name string) {
	t.Helper()
	want := data.RecordedFeatures(t, name)
	for _, n := range c.Nodes {
		if !n.Running() {
			continue
		}
		harness.Eventually(t, harness.DeployWithin, func() error {
			got, err := data.Features(t.Context(), n, c.Environments)
			if err != nil {
				return err
			}
			if diff := cmp.Diff(want, got); diff != "" {
				return fmt.Errorf("%s serves other features (-released +now):\n%s", n.ID, diff)
			}
			return nil
		})
	}
}

func removeFromNodes(t *testing.T, c *harness.Cluster, folders ...string) {
	t.Helper()
	for _, n := range c.Nodes {
		for _, folder := range folders {
			if err := os.RemoveAll(filepath.Join(n.Dir, folder)); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// start starts all nodes of a recorded cluster, and waits until they serve and have a leader.
func start(c *harness.Cluster) {
	for _, n := range c.Nodes {
		n.Start()
	}
	c.AwaitReady()
	c.Leader()
}

// finishUpgrade enables the newest format, as soon as the cluster knows that all nodes support it.
func finishUpgrade(t *testing.T, c *harness.Cluster) {
	t.Helper()
	harness.Eventually(t, harness.StartWithin, func() error {
		if r := c.CLI("cluster", "finish-upgrade"); r.Code != 0 {
			return fmt.Errorf("finish-upgrade exits with %d: %s", r.Code, r.Err)
		}
		return nil
	})
}
