package storage

import (
	"errors"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
)

func openDisk(t *testing.T, dir string) *Disk {
	t.Helper()
	s, err := Open(dir, slog.New(slog.DiscardHandler), nil)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestStorageOfAnotherProcess(t *testing.T) {
	dir := t.TempDir()
	defer openDisk(t, dir).Close()
	if _, err := Open(dir, slog.New(slog.DiscardHandler), nil); !errors.Is(err, failure.ErrDataDirectory) || !strings.Contains(err.Error(), "another process") {
		t.Errorf("%v", err)
	}
}

func TestHasState(t *testing.T) {
	dir := t.TempDir()
	s := openDisk(t, dir)
	if s.HasState {
		t.Error("an empty directory has state")
	}
	if err := s.file.SetUint64([]byte("CurrentTerm"), 3); err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	s = openDisk(t, dir)
	defer s.Close()
	if !s.HasState {
		t.Error("a term is state")
	}
}

func command(index uint64, data string) *raft.Log {
	log := Seal([]byte(data))
	log.Index = index
	log.Term = 1
	log.Type = raft.LogCommand
	return &log
}

// flip changes one bit of a text in the file of the log.
func flip(t *testing.T, dir, text string) {
	t.Helper()
	db, err := bbolt.Open(filepath.Join(dir, LogFile), 0o600, &bbolt.Options{Timeout: time.Second})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	err = db.Update(func(tx *bbolt.Tx) error {
		bucket := tx.Bucket([]byte("logs"))
		return bucket.ForEach(func(k, v []byte) error {
			if i := strings.Index(string(v), text); i >= 0 {
				changed := []byte(string(v))
				changed[i] ^= 1
				return bucket.Put(k, changed)
			}
			return nil
		})
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestDamagedEntryIsFoundAtStart(t *testing.T) {
	dir := t.TempDir()
	s := openDisk(t, dir)
	err := s.Log.StoreLogs([]*raft.Log{
		command(1, "first entry"), command(2, "second entry"), {Index: 3, Term: 1, Type: raft.LogNoop}, command(4, "fourth entry"),
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	intact := openDisk(t, dir)
	if err := intact.Close(); err != nil {
		t.Fatal(err)
	}
	flip(t, dir, "second entry")
	_, err = Open(dir, slog.New(slog.DiscardHandler), nil)
	if !errors.Is(err, failure.ErrDamagedLog) || !strings.Contains(err.Error(), "entry 2") {
		t.Errorf("%v", err)
	}
}

func TestDamagedEntryIsNotHandedOut(t *testing.T) {
	inner := raft.NewInmemStore()
	log := &checkedLog{LogStore: inner, failStop: &failStop{}}
	bad := command(1, "entry")
	bad.Data = []byte("Entry")
	if err := log.StoreLogs([]*raft.Log{bad, {Index: 2, Type: raft.LogCommand, Data: []byte("no checksum")}}); err != nil {
		t.Fatal(err)
	}
	for index := uint64(1); index <= 2; index++ {
		if err := log.GetLog(index, &raft.Log{}); !errors.Is(err, failure.ErrDamagedLog) {
			t.Errorf("entry %d: %v", index, err)
		}
	}
	if err := log.GetLog(9, &raft.Log{}); !errors.Is(err, raft.ErrLogNotFound) {
		t.Errorf("an entry that is not there: %v", err)
	}
	if log.writes.Load() != 1 {
		t.Errorf("%d writes were counted", log.writes.Load())
	}
}
