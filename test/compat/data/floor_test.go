//go:build linux

package data_test

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/honua-io/honua-gitops/test/compat/data"
	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

func upgradeBackup(n *harness.Node) string {
	return filepath.Join(n.Dir, "cluster", "before-format-13.snap")
}

// awaitOutput repeats a command until it prints a text.
func awaitOutput(t *testing.T, c *harness.Cluster, text string, args ...string) (last harness.Result) {
	t.Helper()
	harness.Eventually(t, harness.StartWithin, func() error {
		last = c.CLI(args...)
		if out := strings.Join(strings.Fields(last.Out+last.Err), " "); !strings.Contains(out, text) {
			return errors.New("want " + text + " in: " + out)
		}
		return nil
	})
	return last
}

// The backup has the earlier format and its data files. The raised directory still opens with the last release.
func TestFloorLeavesABackupAndAWayBack(t *testing.T) {
	t.Parallel()
	last := released.Binary(t, released.Newest)
	c := data.Open(t, data.Tagged)
	start(c)
	awaitOutput(t, c, "format 13 is enabled", "status")
	node := c.Nodes[0]
	wantOutput(t, c.CLIOf(last, "cluster", "snapshot", "inspect", upgradeBackup(node)), 0, "is intact", "format 4")

	node.Stop()
	node.Use(last)
	start(c)
	wantReleasedFeatures(t, c, data.Tagged)
	c.CLIOf(last, "audit", "verify").Expect(t, 0)

	node.Stop()
	saved := filepath.Join(t.TempDir(), "saved.snap")
	if err := os.Rename(upgradeBackup(node), saved); err != nil {
		t.Fatal(err)
	}
	removeFromNodes(t, c, "cluster", "state", "approvals")
	c.Repo.Hide()
	node.Start()
	c.Leader()
	c.AwaitSettings()
	c.CLIOf(last, "cluster", "snapshot", "restore", saved, "--reason", "a test", "--force", "--yes").Expect(t, 0)
	c.CLIOf(last, "environment", "resume", "--all").Expect(t, 0) // without Git, that publishes the restored layers (I40)
	wantReleasedFeatures(t, c, data.Tagged)
}

// I30. The earlier release has removed a file too, which is not in the backup, and so is no reason to delete it.
func TestRemovalOfADataFileDeletesTheUpgradeBackup(t *testing.T) {
	t.Parallel()
	const earlierTown = `{"type":"FeatureCollection","features":[{"type":"Feature","id":1,"properties":{"name":"Biella",` +
		`"population":7},"geometry":{"type":"Point","coordinates":[1,2]}}]}`
	c := data.Open(t, data.Gated)
	start(c)
	awaitOutput(t, c, "format 13 is enabled", "status")
	node := c.Nodes[0]
	node.Stop()
	start(c)
	wantOutput(t, c.CLI("cluster", "snapshot", "inspect", upgradeBackup(node)), 0, "is intact")

	c.CLI("data", "remove", fmt.Sprintf("%x", sha256.Sum256([]byte(earlierTown))), "--reason", "personal data").Expect(t, 0)
	if _, err := os.Stat(upgradeBackup(node)); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the backup with the removed file is still there: %v", err)
	}
}

// Readers get their layers throughout (I14).
func TestFailedBackupLeavesTheUpgradeToAnOperator(t *testing.T) {
	t.Parallel()
	c := data.Open(t, data.Checked)
	if err := os.MkdirAll(filepath.Join(upgradeBackup(c.Nodes[0]), "in the way"), 0o700); err != nil {
		t.Fatal(err)
	}
	c.Nodes[0].Start()
	status := awaitOutput(t, c, "cannot back up the state of the earlier release", "status")
	wantOutput(t, status, 0, "before-format-13.snap", "honua cluster finish-upgrade")
	wantOutput(t, c.CLI("environment", "pause", "production", "--reason", "a test"), 1, "not upgraded yet", "finish-upgrade")
	wantReleasedFeatures(t, c, data.Checked)

	wantOutput(t, c.CLI("cluster", "finish-upgrade"), 0, "Format 13 is enabled")
	c.CLI("environment", "pause", "production", "--reason", "a test").Expect(t, 0)
	wantReleasedFeatures(t, c, data.Checked)
}

// The last release runs in format 12 here, because nobody has finished the upgrade to it.
func TestNodeRefusesToStartBesideAnUnfinishedUpgrade(t *testing.T) {
	t.Parallel()
	c := data.Open(t, data.Tails)
	for _, n := range c.Nodes {
		n.Use(released.Binary(t, released.Newest))
	}
	start(c)
	node := c.Node("node3")
	node.Stop()
	before := hashesOfFiles(t, node)

	node.Use(harness.Binary(t))
	node.Start()
	harness.Eventually(t, harness.StartWithin, func() error {
		if node.Running() {
			return errors.New("the node runs")
		}
		return nil
	})
	for _, way := range []string{"run 0.13 on every node", "stop every node"} {
		if !strings.Contains(node.Log(), way) {
			t.Errorf("the log does not say %q:\n%s", way, node.Log())
		}
	}
	if diff := cmp.Diff(before, hashesOfFiles(t, node)); diff != "" {
		t.Errorf("the node's disk has changed:\n%s", diff)
	}

	node.Use(released.Binary(t, released.Newest))
	node.Start()
	c.AwaitReady()
	harness.Eventually(t, harness.StartWithin, func() error { // the leader has to hear of the node's version first
		if r := c.CLI("cluster", "finish-upgrade"); r.Code != 0 {
			return errors.New(r.Err)
		}
		return nil
	})
	c.AwaitEqualStates()
	node.Stop()
	node.Use(harness.Binary(t))
	node.Start()
	c.AwaitReady()
	wantReleasedFeatures(t, c, data.Tails)
}

// hashesOfFiles returns the SHA-256 of each file of a node, except its log messages.
func hashesOfFiles(t *testing.T, n *harness.Node) map[string][sha256.Size]byte {
	t.Helper()
	hashes := map[string][sha256.Size]byte{}
	err := filepath.WalkDir(n.Dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() || path == n.LogFile() {
			return err
		}
		content, err := os.ReadFile(path)
		hashes[path] = sha256.Sum256(content)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return hashes
}
