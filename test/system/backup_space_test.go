//go:build system

package system

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/blobstore"
	"github.com/honua-io/honua-gitops/test/lib/faults"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// Backups on the node's own disk leave room for Raft and for the next commit, and status says that fewer are kept.
func TestBackupsLeaveRoomOnTheNodesDisk(t *testing.T) {
	const fileBytes = 8 << 20
	var backups string
	c := harness.Start(t, harness.Options{Nodes: 1, Adjust: func(n *harness.Node, settings harness.Section) {
		disk, err := faults.NewDisk(n.Dir, "cluster", 96)
		must(t, err)
		t.Cleanup(func() { must(t, disk.Close()) })
		backups = filepath.Join(n.Dir, "cluster", "backups")
		settings["Backup"] = harness.Section{"Directory": backups, "Interval": "1s", "Keep": 1000}
	}})
	deployExport := func(night byte) {
		noise := make([]byte, fileBytes/2)
		_, _ = rand.NewChaCha8([32]byte{night}).Read(noise) // it never fails
		c.Repo.Write("environments/development/data/towns.geojson", fmt.Sprintf(`{"type":"FeatureCollection","features":[
{"type":"Feature","id":1,"properties":{"name":"%x","population":7},"geometry":{"type":"Point","coordinates":[1,2]}}]}`, noise))
		c.Repo.Write("environments/development/datasources.json", `{"datasources":[{"id":"files","type":"GeoJSON","path":"data/towns.geojson"}]}`)
		c.AwaitServed("development", c.Repo.Commit("Export the towns"))
	}
	deployExport(1)
	harness.Eventually(t, 2*time.Minute, func() error {
		if out := c.CLI("status").Out; !strings.Contains(out, "of 1000 backups are kept") {
			return errors.New(out)
		}
		return nil
	})
	harness.Eventually(t, harness.DeployWithin, func() error {
		var space syscall.Statfs_t
		must(t, syscall.Statfs(backups, &space))
		free := int64(space.Bavail) * space.Bsize
		reserve := int64(space.Blocks) * space.Bsize / 10
		if free < reserve+3*fileBytes {
			return fmt.Errorf("only %d MiB are free", free>>20)
		}
		return nil
	})
	if log := c.Nodes[0].Log(); strings.Contains(log, blobstore.ErrNoRoom.Error()) {
		t.Errorf("a write found no room:\n%s", log)
	}
	deployExport(2)
}

func TestStatusReportsANearlyFullDisk(t *testing.T) {
	c := harness.Start(t, harness.Options{Nodes: 1, Adjust: func(n *harness.Node, _ harness.Section) {
		disk, err := faults.NewDisk(n.Dir, "cluster", 96)
		must(t, err)
		t.Cleanup(func() { must(t, disk.Close()) })
	}})
	awaitWarning := func(want bool) {
		harness.Eventually(t, harness.DeployWithin, func() error {
			if out := c.CLI("status").Out; strings.Contains(out, "is nearly full") != want {
				return errors.New(out)
			}
			return nil
		})
	}
	ballast := filepath.Join(c.Nodes[0].Dir, "cluster", "ballast")
	var space syscall.Statfs_t
	must(t, syscall.Statfs(filepath.Dir(ballast), &space))
	allButThreePercent := int64(space.Bavail-space.Blocks*3/100) * space.Bsize
	must(t, os.WriteFile(ballast, make([]byte, allButThreePercent), 0o600))
	awaitWarning(true)
	must(t, os.Remove(ballast))
	awaitWarning(false)
}
