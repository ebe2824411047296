package node

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/honua-io/honua-gitops/internal/platform/durable"
)

// watched is a disk that counts the syncs of each directory, and fails them if refuse is set.
type watched struct {
	durable.Disk
	synced map[string]int
	refuse error
	// during runs once, before the next sync of a directory.
	during func()
}

func (w *watched) OpenFile(name string, flag int, mode os.FileMode) (durable.File, error) {
	file, err := w.Disk.OpenFile(name, flag, mode)
	if info, failed := os.Stat(name); err == nil && failed == nil && info.IsDir() {
		return &watchedDirectory{file, name, w}, nil
	}
	return file, err
}

type watchedDirectory struct {
	durable.File
	name string
	disk *watched
}

func (d *watchedDirectory) Sync() error {
	if during := d.disk.during; during != nil {
		d.disk.during = nil
		during()
	}
	if d.disk.refuse != nil {
		return d.disk.refuse
	}
	d.disk.synced[d.name]++
	return d.File.Sync()
}

// watchedStore returns a new store and its disk.
func watchedStore(t *testing.T) (*watched, *versionStore) {
	t.Helper()
	disk := &watched{synced: map[string]int{}}
	store, err := openVersionStore(durable.Files{FS: disk}, filepath.Join(t.TempDir(), "bundles"))
	if err != nil {
		t.Fatal(err)
	}
	return disk, store
}

// If a process dies between renaming a version and syncing its directory, the version can be read, but a power loss can
// still remove it. The next process therefore syncs the directory first. The simulator found this.
func TestVersionOfADeadProcessIsMadeSafe(t *testing.T) {
	disk := &watched{synced: map[string]int{}}
	directory := filepath.Join(t.TempDir(), "bundles")
	if _, err := openVersionStore(durable.Files{FS: disk}, directory); err != nil {
		t.Fatal(err)
	}
	if disk.synced[directory] == 0 {
		t.Error("a store that is opened does not put the names that it finds on disk")
	}
}

// A version whose directory could not be synced is written again at the next attempt. The simulator found this.
func TestVersionThatIsNotSafeIsWrittenAgain(t *testing.T) {
	disk, store := watchedStore(t)
	directory := store.directory
	encoded, compressed, digest := encodedVersion(t, "{}")
	disk.refuse = errors.New("input/output error")
	if err := store.put(digest, compressed, int64(len(encoded))); !errors.Is(err, disk.refuse) {
		t.Fatalf("it counts as kept: %v", err)
	}
	disk.refuse = nil
	before := disk.synced[directory]
	if err := store.put(digest, compressed, int64(len(encoded))); err != nil {
		t.Fatal(err)
	}
	if disk.synced[directory] == before {
		t.Error("the second attempt left the name as unsafe as it was")
	}
	if _, err := store.get(digest); err != nil {
		t.Error(err)
	}
}

// A version that another goroutine has renamed but not synced yet can be read, but does not count as stored. A node
// that activates a version while it is still being staged has to sync it itself. The simulator found this.
func TestVersionBeingStoredIsNotSafe(t *testing.T) {
	disk, store := watchedStore(t)
	directory := store.directory
	encoded, compressed, digest := encodedVersion(t, "{}")
	disk.during = func() {
		if _, err := store.get(digest); err != nil {
			t.Fatalf("the content is not in its place yet: %v", err)
		}
		before := disk.synced[directory]
		if err := store.put(digest, compressed, int64(len(encoded))); err != nil {
			t.Error(err)
		}
		if disk.synced[directory] == before {
			t.Error("what another goroutine has not made safe yet counts as kept")
		}
	}
	if err := store.put(digest, compressed, int64(len(encoded))); err != nil {
		t.Fatal(err)
	}
	before := disk.synced[directory]
	if err := store.put(digest, compressed, int64(len(encoded))); err != nil || disk.synced[directory] != before {
		t.Errorf("what is kept is written again: %v", err)
	}
}

// A failed attempt to store a version does not undo a successful one.
func TestFailedAttemptTakesNothingAway(t *testing.T) {
	disk, store := watchedStore(t)
	encoded, compressed, digest := encodedVersion(t, "{}")
	disk.during = func() {
		if err := store.put(digest, compressed, int64(len(encoded))); err != nil {
			t.Error(err)
		}
		disk.refuse = errors.New("input/output error")
	}
	if err := store.put(digest, compressed, int64(len(encoded))); !errors.Is(err, disk.refuse) {
		t.Fatalf("the disk refused, and it says %v", err)
	}
	if _, err := store.get(digest); err != nil {
		t.Errorf("what the other attempt stored is gone: %v", err)
	}
}
