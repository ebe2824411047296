package compaction

import (
	"errors"
	"log/slog"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/applier"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/fsm"
)

// scrubArchive erases removed data files from an archived log. It keeps the other entries, because no other log may have
// them.
func scrubArchive(folder string, removed fsm.RemovedData, log *slog.Logger) (err error) {
	disk, err := storage.Open(folder, log, nil)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, disk.Close()) }()
	if err := scrubEntries(disk.Log, removed); err != nil {
		return err
	}
	if err := scrubSnapshots(disk, removed); err != nil {
		return err
	}
	return disk.Rewrite()
}

// scrubEntries replaces the entries with parts of removed files by empty ones.
func scrubEntries(log raft.LogStore, removed fsm.RemovedData) error {
	first, err := log.FirstIndex()
	if err != nil {
		return err
	}
	last, err := log.LastIndex()
	if err != nil {
		return err
	}
	for index := first; index != 0 && index <= last; index++ {
		var entry raft.Log
		if err := log.GetLog(index, &entry); errors.Is(err, raft.ErrLogNotFound) {
			continue
		} else if err != nil {
			return err
		}
		if !removed.In(entry.Data) {
			continue
		}
		if err := log.StoreLog(&raft.Log{Index: index, Term: entry.Term, Type: raft.LogNoop, AppendedAt: entry.AppendedAt}); err != nil {
			return err
		}
	}
	return nil
}

// scrubSnapshots writes the newest snapshot without the removed files, and deletes the others. It does nothing if no
// snapshot has one of them.
func scrubSnapshots(disk *storage.Disk, removed fsm.RemovedData) error {
	snapshots, err := disk.Snapshots.List()
	if err != nil {
		return err
	}
	for i, meta := range snapshots { // the newest first
		state, err := readSnapshot(disk, meta.ID)
		if err != nil {
			return err
		}
		stripped := removed.Strip(state)
		if stripped == state {
			continue
		}
		if i > 0 { // the newest one has all that it has
			return disk.KeepSnapshot(snapshots[0].ID)
		}
		_, transport := raft.NewInmemTransport("")
		sink, err := disk.Snapshots.Create(meta.Version, meta.Index, meta.Term, meta.Configuration, meta.ConfigurationIndex, transport)
		if err != nil {
			return err
		}
		if err := (applier.Snapshot{State: stripped}).Persist(sink); err != nil {
			return err
		}
		return disk.KeepSnapshot(sink.ID())
	}
	return nil
}

func readSnapshot(disk *storage.Disk, id string) (*fsm.State, error) {
	_, content, err := disk.Snapshots.Open(id)
	if err != nil {
		return nil, err
	}
	state, err := fsm.ReadSnapshot(content)
	return state, errors.Join(err, content.Close())
}
