package node

import (
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/honua-io/honua-gitops/internal/platform/durable"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// scarceDisk fails every other attempt to open a file in one directory with "too many open files".
type scarceDisk struct {
	durable.Disk
	directory atomic.Value
	refused   sync.Map
}

func (d *scarceDisk) refuses(name string) bool {
	if directory := d.directory.Load(); directory != filepath.Dir(name) {
		return false
	}
	_, again := d.refused.LoadAndDelete(name)
	if !again {
		d.refused.Store(name, nil)
	}
	return !again
}

func (d *scarceDisk) OpenFile(name string, flag int, mode os.FileMode) (durable.File, error) {
	if d.refuses(name) {
		return nil, syscall.EMFILE
	}
	return d.Disk.OpenFile(name, flag, mode)
}

func (d *scarceDisk) CreateTemp(directory, pattern string) (string, durable.File, error) {
	if d.refuses(filepath.Join(directory, pattern)) {
		return "", nil, syscall.ENFILE
	}
	return d.Disk.CreateTemp(directory, pattern)
}

// I2, I23
func TestRunningNodeWaitsForDescriptors(t *testing.T) {
	l := newLab(t)
	disk := &scarceDisk{}
	l.disk = disk
	l.caughtUp.Store(true)
	for _, layer := range []string{"roads", "rivers"} {
		l.begin("points.geojson", layer)
		l.activate()
		l.finish()
	}
	n := l.open()
	n.journal.limit = 1 // each line compacts it
	disk.directory.Store(n.config.DataDirectory)
	stop := l.run(n)
	defer stop()
	l.awaitServing(n, 2)
	l.rollBack()
	l.awaitServing(n, 3)
	wait.Until(t, "the rollback is in the checkpoint", func() bool {
		var saved checkpoint
		err := durable.Files{FS: durable.Disk{}}.ReadRecord(n.checkpointPath(), &saved)
		return err == nil && saved.Rank.Withdrawal > 0
	})
}
