package storage

import (
	"bytes"
	"encoding/binary"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
)

// takeSnapshot stores a snapshot that ends with an entry, and returns its id.
func takeSnapshot(t *testing.T, d *Disk, index, term uint64) string {
	t.Helper()
	_, transport := raft.NewInmemTransport("")
	sink, err := d.Snapshots.Create(raft.SnapshotVersionMax, index, term, raft.Configuration{}, 1, transport)
	if err == nil {
		err = errors.Join(discarded{}.Persist(sink), sink.Close())
	}
	if err != nil {
		t.Fatal(err)
	}
	return sink.ID()
}

// compacted returns a closed data directory with snapshots at the indexes 5 and 10, and the entries from 11 to last.
func compacted(t *testing.T, last uint64) (directory, older, newest string) {
	t.Helper()
	directory = t.TempDir()
	d := openDisk(t, directory)
	older = filepath.Join(directory, SnapshotFolder, takeSnapshot(t, d, 5, 1))
	newest = filepath.Join(directory, SnapshotFolder, takeSnapshot(t, d, 10, 1))
	for index := uint64(11); index <= last; index++ {
		if err := d.Log.StoreLog(command(index, "entry")); err != nil {
			t.Fatal(err)
		}
	}
	if err := d.Close(); err != nil {
		t.Fatal(err)
	}
	return directory, older, newest
}

func reopen(directory string) error {
	d, err := Open(directory, slog.New(slog.DiscardHandler), nil)
	if err != nil {
		return err
	}
	return d.Close()
}

func wantRemedy(t *testing.T, what string, err error) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), JoinAnew) {
		t.Errorf("%s: got %v, want a refusal with the remedy", what, err)
	}
}

// An erasure empties the log, and then deletes the older snapshot file by file.
func TestOnlyTheNewestSnapshotIsNeeded(t *testing.T) {
	for _, file := range []string{contentFile, metaFile} {
		directory, older, newest := compacted(t, 0)
		if err := errors.Join(os.Remove(filepath.Join(older, file)), reopen(directory)); err != nil {
			t.Errorf("without %s of the older snapshot: %v", file, err)
		}
		if _, err := os.Stat(older); err == nil {
			t.Error("the rest of the older snapshot is still there")
		}
		if err := os.Remove(filepath.Join(newest, file)); err != nil {
			t.Fatal(err)
		}
		wantRemedy(t, "without "+file+" of the newest snapshot", reopen(directory))
	}
}

func TestLogWithoutItsSnapshotIsRefused(t *testing.T) {
	directory, _, newest := compacted(t, 12)
	if err := os.RemoveAll(newest); err != nil {
		t.Fatal(err)
	}
	wantRemedy(t, "entries 6 to 10 are gone", reopen(directory))
}

// The keys of raft.db have no checksum. A high bit in the last one puts 2^62 missing entries before it.
func TestFlippedBitInAKeyIsRefused(t *testing.T) {
	for _, index := range []uint64{11, 12, 13} {
		for _, bit := range []int{0, 1, 3, 32, 62} {
			directory, _, _ := compacted(t, 13)
			path := filepath.Join(directory, LogFile)
			content, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			key := func(index uint64) []byte { return append(binary.BigEndian.AppendUint64(nil, index), 0x86) } // an entry follows
			if err := os.WriteFile(path, bytes.ReplaceAll(content, key(index), key(index^1<<bit)), 0o600); err != nil {
				t.Fatal(err)
			}
			wantRemedy(t, "a flipped key", reopen(directory))
		}
	}
}
