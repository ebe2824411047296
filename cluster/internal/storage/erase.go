package storage

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
)

// errNotCovered means that the log still has entries that have to go.
var errNotCovered = errors.New("the log still has older entries")

// Covers reports whether the newest snapshot has everything up to an index, and the log nothing of it.
func (d *Disk) Covers(index uint64) (bool, error) {
	first, err := d.Log.FirstIndex()
	newest := d.snapshots.newest.Load()
	inSnapshot := newest != nil && newest.Index >= index
	goneFromLog := first == 0 || first > index
	return err == nil && inSnapshot && goneFromLog, err
}

// TrimLog deletes the entries up to an index, as Raft does after a snapshot. It keeps those that the newest snapshot lacks.
func (d *Disk) TrimLog(index uint64) error {
	end, _ := d.SnapshotEnd()
	last := min(index, end)
	first, err := d.Log.FirstIndex()
	if err != nil || first == 0 || first > last {
		return err
	}
	return d.Log.DeleteRange(first, last)
}

// Erase deletes the snapshots that end before an index. Then it replaces the file of the log, because that still has the
// entries which were deleted. The log must not have entries up to the index any more.
func (d *Disk) Erase(index uint64) error {
	if covered, err := d.Covers(index); err != nil || !covered {
		return errors.Join(err, errNotCovered)
	}
	if err := d.snapshots.drop(func(_ string, end uint64) bool { return end < index }); err != nil {
		return err
	}
	return d.Rewrite()
}

// KeepSnapshot deletes all snapshots but one.
func (d *Disk) KeepSnapshot(id string) error {
	return d.snapshots.drop(func(name string, _ uint64) bool { return name != id })
}

// Rewrite replaces the file of the log by one that has nothing which was deleted or replaced.
func (d *Disk) Rewrite() error {
	if d.file == nil {
		return nil // the stores are the caller's
	}
	damaged, err := d.file.replace()
	if damaged {
		return d.checked.failStop.fail(fmt.Errorf("%w: %s: %w", failure.ErrDiskFailed, LogFile, err))
	}
	return err
}

// drop deletes snapshots, also unfinished ones of a process that died.
func (s *checkedSnapshots) drop(unwanted func(name string, end uint64) bool) error {
	defer s.takeTurn()() // or a snapshot could lose its files while it is completed
	folder := filepath.Join(s.directory, SnapshotFolder)
	entries, err := os.ReadDir(folder)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if end, ok := parseSnapshotID(entry.Name()); !ok || !unwanted(entry.Name(), end.index) {
			continue
		}
		if err := os.RemoveAll(filepath.Join(folder, entry.Name())); err != nil {
			return err
		}
	}
	return durable.SyncDirectory(folder)
}
