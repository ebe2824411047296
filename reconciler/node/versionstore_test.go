package node

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

func encodedVersion(t *testing.T, text string) (encoded, compressed []byte, digest string) {
	t.Helper()
	encoded, err := versioncodec.Encode([]versioncodec.File{{Path: "environments/x/metadata.json", Content: []byte(text)}})
	if err != nil {
		t.Fatal(err)
	}
	return encoded, versioncodec.Compress(encoded), versioncodec.Digest(encoded)
}

// What a node serves is byte for byte what was activated, or nothing (I6).
func TestVersionStore(t *testing.T) {
	store, err := openVersionStore(durable.Files{FS: durable.Disk{}}, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	encoded, compressed, digest := encodedVersion(t, "{}")
	if _, err := store.get(digest); !errors.Is(err, errStoredVersion) {
		t.Errorf("read what is not there: %v", err)
	}
	if err := store.put(digest, compressed, int64(len(encoded))); err != nil {
		t.Fatal(err)
	}
	found, err := store.get(digest)
	if err != nil || !bytes.Equal(found, encoded) {
		t.Fatal(err)
	}
	for offset := range 40 {
		damage(t, store.path(digest), offset)
		if found, err := store.get(digest); !errors.Is(err, errStoredVersion) && !bytes.Equal(found, encoded) {
			t.Fatalf("a flipped bit at %d changed what was read: %v", offset, err)
		}
		damage(t, store.path(digest), offset)
	}
	damage(t, store.path(digest), 3)
	if err := store.put(digest, compressed, int64(len(encoded))); err != nil {
		t.Fatal(err)
	}
	if _, err := store.get(digest); err != nil {
		t.Errorf("a damaged file was not replaced: %v", err)
	}
	if err := store.put("../x", compressed, 1); !errors.Is(err, errStoredVersion) {
		t.Errorf("a path was taken for a digest: %v", err)
	}
}

func damage(t *testing.T, path string, offset int) {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	content[offset%len(content)] ^= 0x10
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestVersionStorePrunes(t *testing.T) {
	store, err := openVersionStore(durable.Files{FS: durable.Disk{}}, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	_, compressed, first := encodedVersion(t, "1")
	encoded, compressedSecond, second := encodedVersion(t, "2")
	for digest, content := range map[string][]byte{first: compressed, second: compressedSecond} {
		if err := store.put(digest, content, int64(len(encoded))); err != nil {
			t.Fatal(err)
		}
	}
	underWay := filepath.Join(store.directory, "."+first+".1.new")
	if err := os.WriteFile(underWay, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := store.prune(func(digest string) bool { return digest == second }); err != nil {
		t.Fatal(err)
	}
	entries, err := os.ReadDir(store.directory)
	if err != nil || len(entries) != 2 || !strings.HasPrefix(entries[1].Name(), second) {
		t.Errorf("what is under way, and what is wanted: %v, %v", entries, err)
	}
	// In a new process no goroutine is writing this file any more.
	if _, err := openVersionStore(store.files, store.directory); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(underWay); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("what a dead process had not finished is kept: %v", err)
	}
}

// A node that cannot store a version does not reject it: it returns no result, and stops.
func TestFailedDiskEndsTheNode(t *testing.T) {
	l := newLab(t)
	n := l.open()
	done := make(chan error, 1)
	go func() { done <- n.Run(t.Context()) }()
	folder := filepath.Join(l.dir, "node", "bundles")
	if err := os.Remove(folder); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(folder, nil, 0o600); err != nil { // nothing can be stored in it any more
		t.Fatal(err)
	}
	l.begin("points.geojson", "one")
	if response, err := n.Stage(t.Context(), l.question()); status.Code(err) != codes.Unavailable {
		t.Errorf("%v, %v", response, err)
	}
	if err := wait.Receive(t, done); !errors.Is(err, errDisk) || !strings.Contains(err.Error(), "bundles") {
		t.Errorf("the node ends with %v", err)
	}
	if err := n.Close(); err != nil {
		t.Error(err)
	}
}

// stuckDisk is a disk from which nothing can be removed.
type stuckDisk struct{ durable.Disk }

func (stuckDisk) Remove(string) error { return syscall.EROFS }

// A store that cannot remove what an earlier process left behind is not used.
func TestVersionStoreReportsAFailedCleanup(t *testing.T) {
	dir := t.TempDir()
	if _, err := openVersionStore(durable.Files{FS: stuckDisk{}}, dir); err != nil {
		t.Errorf("nothing is left behind: %v", err)
	}
	if err := os.WriteFile(filepath.Join(dir, "unfinished"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := openVersionStore(durable.Files{FS: stuckDisk{}}, dir); !errors.Is(err, errStoredVersion) {
		t.Errorf("%v", err)
	}
}

func TestFilesThatAreNoVersions(t *testing.T) {
	store, err := openVersionStore(durable.Files{FS: durable.Disk{}}, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	encoded, compressed, one := encodedVersion(t, "{}")
	_, _, other := encodedVersion(t, "[]")
	if err := store.put(one, compressed, int64(len(encoded))); err != nil {
		t.Fatal(err)
	}
	whole, err := os.ReadFile(store.path(one))
	if err != nil {
		t.Fatal(err)
	}
	for name, content := range map[string][]byte{"another content": whole, "a beginning": whole[:len(versionMagic)+3], "nothing": nil} {
		if err := os.WriteFile(store.path(other), content, 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := store.get(other); !errors.Is(err, errStoredVersion) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestDeletedVersionDirectoryIsRecreated(t *testing.T) {
	directory := filepath.Join(t.TempDir(), "bundles")
	store, err := openVersionStore(durable.Files{FS: durable.Disk{}}, directory)
	if err = errors.Join(err, os.RemoveAll(directory)); err != nil {
		t.Fatal(err)
	}
	encoded, compressed, digest := encodedVersion(t, "{}")
	if err := store.put(digest, compressed, int64(len(encoded))); err != nil {
		t.Fatal(err)
	}
	if got, err := store.get(digest); err != nil || !bytes.Equal(got, encoded) {
		t.Errorf("read %q, %v", got, err)
	}
}
