package storage

import (
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/test/lib/faults"
)

// brittleLog is a disk whose writes fail once it is broken.
type brittleLog struct {
	raft.LogStore
	broken error
	writes int
}

func (b *brittleLog) StoreLogs(logs []*raft.Log) error {
	b.writes++
	if b.broken != nil {
		return b.broken
	}
	return b.LogStore.StoreLogs(logs)
}

func TestFailedWriteIsNeverTriedAgain(t *testing.T) {
	var ends []error
	disk := &brittleLog{LogStore: raft.NewInmemStore(), broken: errors.New("input/output error")}
	f := &failStop{end: func(err error) { ends = append(ends, err) }}
	log := &checkedLog{LogStore: disk, failStop: f}
	votes := &checkedVotes{StableStore: raft.NewInmemStore(), failStop: f}
	if err := log.StoreLog(command(1, "entry")); !errors.Is(err, failure.ErrDiskFailed) || !errors.Is(err, disk.broken) {
		t.Errorf("%v", err)
	}
	disk.broken = nil
	if err := log.StoreLog(command(1, "entry")); !errors.Is(err, failure.ErrDiskFailed) || disk.writes != 1 {
		t.Errorf("%d writes: %v", disk.writes, err)
	}
	if err := votes.SetUint64([]byte("CurrentTerm"), 2); !errors.Is(err, failure.ErrDiskFailed) {
		t.Errorf("the file of the log is written to after a write to it failed: %v", err)
	}
	if len(ends) != 1 || !errors.Is(ends[0], failure.ErrDiskFailed) || !strings.Contains(ends[0].Error(), LogFile) {
		t.Errorf("the node was ended with %v", ends)
	}
}

// snapshots makes a log with two snapshots, of the indexes 4 and 8. keep is the first entry that stays in the log.
func snapshots(t *testing.T, dir string, keep uint64) (ids []string) {
	t.Helper()
	s := openDisk(t, dir)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	_, transport := raft.NewInmemTransport("")
	for index := uint64(1); index <= 8; index++ {
		must(s.Log.StoreLog(command(index, "entry")))
		if index%4 != 0 {
			continue
		}
		sink, err := s.Snapshots.Create(1, index, 1, raft.Configuration{Servers: []raft.Server{{ID: "node1", Address: "10.0.0.1:7701"}}}, 1, transport)
		must(err)
		_, err = io.WriteString(sink, strings.Repeat("the state ", 20))
		must(err)
		must(sink.Close())
		ids = append(ids, sink.ID())
	}
	if keep > 1 {
		must(s.Log.DeleteRange(1, keep-1))
	}
	must(s.Close())
	return ids
}

// A flipped bit is found anywhere in a snapshot, in its content and in its description.
func TestFlippedBitInASnapshotIsFound(t *testing.T) {
	dir := t.TempDir()
	ids := snapshots(t, dir, 6)
	for _, name := range []string{"state.bin", metaFile, sealFile} {
		path := filepath.Join(dir, SnapshotFolder, ids[1], name)
		content, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for at := range content {
			if err := faults.FlipBit(path, int64(at), uint(at)); err != nil {
				t.Fatal(err)
			}
			s := &checkedSnapshots{FileSnapshotStore: fileSnapshots(t, dir), directory: dir, failStop: &failStop{}}
			err := s.verify(6, slog.New(slog.DiscardHandler))
			if !errors.Is(err, failure.ErrDamagedSnapshot) || !strings.Contains(err.Error(), ids[1]) || strings.Count(err.Error(), JoinAnew) != 1 {
				t.Errorf("byte %d of %s: %v", at, name, err)
			}
			if err := faults.FlipBit(path, int64(at), uint(at)); err != nil {
				t.Fatal(err)
			}
		}
	}
	openDisk(t, dir).Close()
}

func fileSnapshots(t *testing.T, dir string) *raft.FileSnapshotStore {
	t.Helper()
	files, err := raft.NewFileSnapshotStore(dir, retainedSnapshots, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// A snapshot that the node may not read, because another user wrote it, does not count as damaged. It may be the only
// copy of the state.
func TestSnapshotOfSomebodyElseIsNotCalledDamaged(t *testing.T) {
	s := &checkedSnapshots{directory: t.TempDir(), failStop: &failStop{}}
	err := s.snapshotError("2-7-1", &fs.PathError{Op: "open", Path: "meta.sha256", Err: syscall.EACCES})
	if !errors.Is(err, failure.ErrDataDirectory) || errors.Is(err, failure.ErrDamagedSnapshot) || strings.Contains(err.Error(), JoinAnew) || !strings.Contains(err.Error(), s.directory) {
		t.Error(err)
	}
}

// If the log does not continue from an older snapshot, a damaged one is all that has the newest state, and the node does
// not start.
func TestDamagedSnapshotWithoutALog(t *testing.T) {
	dir := t.TempDir()
	ids := snapshots(t, dir, 9)
	if _, err := faults.FlipIn(filepath.Join(dir, SnapshotFolder, ids[1], "state.bin"), "state"); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(dir, slog.New(slog.DiscardHandler), nil); !errors.Is(err, failure.ErrDamagedSnapshot) {
		t.Errorf("%v", err)
	}
}

// An unfinished snapshot does not count as damaged.
func TestOtherFilesBesideSnapshots(t *testing.T) {
	dir := t.TempDir()
	snapshots(t, dir, 5)
	if err := os.WriteFile(filepath.Join(dir, SnapshotFolder, "notes"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Mkdir(filepath.Join(dir, SnapshotFolder, "1-9-1.tmp"), 0o700); err != nil {
		t.Fatal(err)
	}
	var said strings.Builder
	s, err := Open(dir, slog.New(slog.NewTextHandler(&said, nil)), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if strings.Contains(said.String(), "level=ERROR") {
		t.Error(said.String())
	}
}

func TestDamagedSnapshotIsNotUsed(t *testing.T) {
	dir := t.TempDir()
	ids := snapshots(t, dir, 5) // the log continues from the older snapshot
	if _, err := faults.FlipIn(filepath.Join(dir, SnapshotFolder, ids[1], "state.bin"), "state"); err != nil {
		t.Fatal(err)
	}
	var said strings.Builder
	s, err := Open(dir, slog.New(slog.NewTextHandler(&said, nil)), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if !strings.Contains(said.String(), ids[1]) {
		t.Errorf("nothing is said of it: %s", said.String())
	}
	if list, err := s.Snapshots.List(); err != nil || len(list) != 1 || list[0].ID != ids[0] {
		t.Errorf("offered to raft: %v, %v", list, err)
	}
	if _, _, err := s.Snapshots.Open(ids[1]); !errors.Is(err, failure.ErrDamagedSnapshot) || s.checked.failStop.failure() == nil {
		t.Errorf("it is handed out: %v", err)
	}
	if _, content, err := s.Snapshots.Open(ids[0]); err != nil {
		t.Error(err)
	} else if err := content.Close(); err != nil {
		t.Error(err)
	}
}
