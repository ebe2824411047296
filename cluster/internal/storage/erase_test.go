package storage

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
)

// found returns the files of a data directory that have a text.
func found(t *testing.T, dir, text string) (names []string) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, entry os.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		if bytes.Contains(content, []byte(text)) {
			names = append(names, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return names
}

// Deleted entries are in no file of the disk any more. The rest of the log and the votes stay, also after a restart.
func TestErase(t *testing.T) {
	dir := t.TempDir()
	d := openDisk(t, dir)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	snapshot := func(index uint64, content string) {
		t.Helper()
		_, transport := raft.NewInmemTransport("")
		sink, err := d.Snapshots.Create(1, index, 1, raft.Configuration{Servers: []raft.Server{{ID: "node1", Address: "10.0.0.1:7701"}}}, 1, transport)
		must(err)
		_, err = io.WriteString(sink, content)
		must(err)
		must(sink.Close())
	}
	const secret = "a name that nobody may read"
	for index := uint64(1); index <= 6; index++ {
		content := "something else"
		if index == 3 {
			content = strings.Repeat(secret, 300)
		}
		must(d.Log.StoreLog(command(index, content)))
	}
	must(d.Votes.SetUint64([]byte(currentTermKey), 7))
	must(d.Votes.Set([]byte(candidateKey), []byte("node1")))
	snapshot(3, secret)
	must(os.MkdirAll(filepath.Join(dir, SnapshotFolder, "1-2-1.tmp"), 0o700))
	must(os.WriteFile(filepath.Join(dir, SnapshotFolder, "1-2-1.tmp", "state.bin"), []byte(secret), 0o600))
	if err := d.Erase(4); !errors.Is(err, errNotCovered) {
		t.Fatalf("no snapshot has the entries that are to go: %v", err)
	}
	must(d.TrimLog(6))
	if first, err := d.Log.FirstIndex(); err != nil || first != 4 {
		t.Fatalf("the log begins at %d, although the snapshot ends at 3: %v", first, err)
	}
	snapshot(5, "the state after it")
	if err := d.Erase(4); !errors.Is(err, errNotCovered) {
		t.Fatalf("the log still has them: %v", err)
	}
	must(d.TrimLog(4))
	if len(found(t, dir, secret)) < 3 {
		t.Fatal("this test proves nothing: the text is gone before")
	}
	must(d.Erase(4))
	if left := found(t, dir, secret); len(left) > 0 {
		t.Errorf("still there: %v", left)
	}
	must(d.Log.StoreLog(command(7, "the next one")))
	must(d.Close())
	d = openDisk(t, dir)
	defer d.Close()
	first, err := d.Log.FirstIndex()
	must(err)
	last, err := d.Log.LastIndex()
	must(err)
	term, err := d.Votes.GetUint64([]byte(currentTermKey))
	must(err)
	candidate, err := d.Votes.Get([]byte(candidateKey))
	must(err)
	var entry raft.Log
	must(d.Log.GetLog(6, &entry))
	if first != 5 || last != 7 || term != 7 || string(candidate) != anonymousCandidate || string(entry.Data) != "something else" {
		t.Errorf("entries %d to %d, term %d, candidate %s, entry %q", first, last, term, candidate, entry.Data)
	}
}

// Until the name of a new log file is synced, a loss of power brings the old file back, without the votes since. Here only
// that sync fails: the system follows the link before the dots, and filepath.Dir does not.
func TestReplacedLogNeedsItsDirectorySynced(t *testing.T) {
	root := t.TempDir()
	if err := errors.Join(os.MkdirAll(root+"/disk/data", 0o700), os.Symlink(root+"/disk/data", root+"/link")); err != nil {
		t.Fatal(err)
	}
	file, err := openLogFile(root + "/link/../data/" + LogFile)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if damaged, err := file.replace(); !damaged || !errors.Is(err, os.ErrNotExist) {
		t.Errorf("damaged %t: %v", damaged, err)
	}
}

func TestUnfinishedSnapshotsAreDeletedAtTheStart(t *testing.T) {
	dir := t.TempDir()
	left := filepath.Join(dir, SnapshotFolder, "2-40-1700000000000.tmp")
	if err := errors.Join(os.MkdirAll(left, 0o700), os.WriteFile(filepath.Join(left, "state.bin"), []byte("half a state"), 0o600)); err != nil {
		t.Fatal(err)
	}
	defer openDisk(t, dir).Close()
	if names := found(t, dir, "half a state"); len(names) > 0 {
		t.Error(names)
	}
}
