package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
)

var errOtherFile = errors.New("another file has taken its place")

// KeepLogFile checks that the open Raft log file still exists at its path, where a restart would look for it.
//
// If the file was deleted, KeepLogFile recreates it from the open handle. That requires the newest snapshot to exist,
// and `intact` to confirm that the rest of the data directory is undamaged. If the file cannot be recreated, or another
// file has replaced it, the disk is marked as failed.
func (d *Disk) KeepLogFile(intact func() bool) (rewritten bool, err error) {
	if d.file == nil || d.Failure() != nil {
		return false, nil //nolint:nilerr // the failure is known already
	}
	err = d.file.inPlace()
	if errors.Is(err, fs.ErrNotExist) && intact() && !d.SnapshotDeleted() {
		err = d.Rewrite()
		if err == nil {
			return true, nil
		}
	} else if !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, errOtherFile) {
		return false, nil // the file is in place, or the next write will report the disk's fault
	}
	return false, d.checked.failStop.fail(fmt.Errorf("%w: %s was deleted or replaced: %w", failure.ErrDiskFailed, LogFile, err))
}

// SnapshotDeleted reports whether a file of the newest snapshot is gone. A restart needs that snapshot along with the log,
// and so does a follower that has fallen behind.
func (d *Disk) SnapshotDeleted() bool {
	newest := d.snapshots.newest.Load()
	if newest == nil {
		return false
	}
	return slices.ContainsFunc([]string{metaFile, contentFile}, func(name string) bool {
		_, err := os.Stat(filepath.Join(d.snapshots.directory, SnapshotFolder, newest.ID, name))
		return errors.Is(err, fs.ErrNotExist)
	})
}

// inPlace returns an error unless f.path still refers to the open file.
func (f *logFile) inPlace() error {
	f.mu.RLock()
	defer f.mu.RUnlock()
	found, err := os.Stat(f.path)
	if err == nil && !os.SameFile(found, f.opened) {
		return errOtherFile
	}
	return err
}
