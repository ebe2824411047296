package identity

import (
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
)

// In each case of these tests, one check alone decides.

func put(t *testing.T, path, content string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
}

// Nobody works with a directory whose files are damaged.
func TestDamagedFilesAreRefused(t *testing.T) {
	for name, use := range map[string]func(dir string) error{
		"read":          func(dir string) error { _, err := Read(dir); return err },
		"archived":      func(dir string) error { _, err := Archive(dir); return err },
		"another start": func(dir string) error { _, err := Open(dir, true); return err },
	} {
		dir := t.TempDir()
		if _, err := Read(dir); !errors.Is(err, failure.ErrDataDirectory) || !strings.Contains(err.Error(), "belongs to no node yet") {
			t.Errorf("an empty directory belongs to a node: %v", err)
		}
		stored, err := Open(dir, false)
		if err != nil {
			t.Fatal(err)
		}
		if err := stored.Begin("a"); err != nil {
			t.Fatal(err)
		}
		if _, err := Read(dir); err != nil {
			t.Error(err)
		}
		damaged := LineageFile
		if name != "another start" {
			damaged = directoryFile
		}
		put(t, filepath.Join(dir, damaged), `{"incarnation": "`+stored.Directory().Incarnation+`", "checksum": "00000000"}`)
		if err := use(dir); !errors.Is(err, failure.ErrDataDirectory) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// A file of a build without checksums has nothing behind its end, and a file that is only partly without them is damaged.
func TestFilesWithoutChecksums(t *testing.T) {
	if _, ok := parse[Directory]([]byte(`{"incarnation": "a1"}`)); !ok {
		t.Error("a whole file is refused")
	}
	if _, ok := parse[Directory]([]byte(`{"incarnation": "a1"}{}`)); ok {
		t.Error("something follows its end")
	}
	some := peers{"a": {Incarnation: "a1", Checksum: "00000000"}, "b": {Incarnation: "b1"}, "c": {Incarnation: "c1"}}
	for range 200 { // a map has no order
		if some.unsealed() {
			t.Fatal("one of them has a checksum")
		}
	}
}

func TestLogWithoutIncarnationIsArchivedOnce(t *testing.T) {
	dir := t.TempDir()
	put(t, filepath.Join(dir, storage.LogFile), "decisions")
	archive, err := Archive(dir)
	if content, _ := os.ReadFile(filepath.Join(archive, storage.LogFile)); err != nil || string(content) != "decisions" {
		t.Fatalf("%q has %q: %v", archive, content, err)
	}
	if again, err := Archive(dir); again != "" || err != nil {
		t.Errorf("the second time: %q, %v", again, err)
	}
	if left, err := filepath.Glob(filepath.Join(dir, "*")); err != nil || !slices.Equal(left, []string{archive}) {
		t.Errorf("%q, %v", left, err)
	}
}

func TestArchivesListsArchivedLogs(t *testing.T) {
	dir := t.TempDir()
	for _, folder := range []string{"bundles", QuarantineFolder, RejoinFolder + "a1"} {
		put(t, filepath.Join(dir, folder, storage.LogFile), "")
	}
	put(t, filepath.Join(dir, RejoinFolder+"a0", "notes"), "")
	want := []string{filepath.Join(dir, RejoinFolder+"a1"), filepath.Join(dir, QuarantineFolder)}
	if got, err := Archives(dir); err != nil || !slices.Equal(got, want) {
		t.Errorf("%q, %v", got, err)
	}
	put(t, filepath.Join(dir, RejoinFolder+"a2"), "no folder")
	if _, err := Archives(dir); !errors.Is(err, failure.ErrDataDirectory) {
		t.Errorf("what cannot be read is passed over: %v", err)
	}
}

// If there are too many open files, nothing is wrong with the directory.
func TestWriteErrorsAreClassified(t *testing.T) {
	for cause, want := range map[error]error{syscall.EMFILE: failure.ErrFileLimit, syscall.ENFILE: failure.ErrFileLimit, syscall.ENOSPC: failure.ErrDataDirectory} {
		if err := writeError(&fs.PathError{Op: "open", Err: cause}); !errors.Is(err, want) || !errors.Is(err, cause) {
			t.Errorf("%v: %v", cause, err)
		}
	}
}

// Replace is a compare-and-swap, and writes nothing if the process is already accepted.
func TestReplaceIsACompareAndSwap(t *testing.T) {
	dir := t.TempDir()
	starts, err := OpenStarts(dir, "a1", slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	first := Start{Incarnation: "b1", Start: 1, StartID: "1"}
	second := Start{Incarnation: "b1", Start: 2, StartID: "2"}
	if done, err := starts.Replace("b", Start{}, Start{}); !done || err != nil {
		t.Errorf("%t, %v", done, err)
	}
	if _, err := os.Stat(filepath.Join(dir, startsFile)); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("it is written without news: %v", err)
	}
	for _, test := range []struct {
		before, next Start
		done         bool
	}{{Start{}, first, true}, {Start{}, second, false}, {first, second, true}} {
		done, err := starts.Replace("b", test.before, test.next)
		if done != test.done || err != nil || (starts.Of("b") == test.next) != done {
			t.Errorf("from %+v to %+v: %t, %v", test.before, test.next, done, err)
		}
	}
}
