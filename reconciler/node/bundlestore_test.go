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

	"github.com/honua-io/honua-gitops/fsm/bundle"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

func encodedContent(t *testing.T, text string) (encoded, compressed []byte, digest string) {
	t.Helper()
	encoded, err := bundle.Encode([]bundle.File{{Path: "environments/x/metadata.json", Content: []byte(text)}})
	if err != nil {
		t.Fatal(err)
	}
	return encoded, bundle.Compress(encoded), bundle.Digest(encoded)
}

// What a node serves is byte for byte what was activated, or nothing (I6).
func TestBundleStore(t *testing.T) {
	store, err := openBundleStore(durable.Files{FS: durable.Disk{}}, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	encoded, compressed, digest := encodedContent(t, "{}")
	if _, err := store.get(digest); !errors.Is(err, errBundle) {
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
		if found, err := store.get(digest); !errors.Is(err, errBundle) && !bytes.Equal(found, encoded) {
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
	if err := store.put("../x", compressed, 1); !errors.Is(err, errBundle) {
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

func TestBundleStorePrunes(t *testing.T) {
	store, err := openBundleStore(durable.Files{FS: durable.Disk{}}, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	_, compressed, first := encodedContent(t, "1")
	encoded, compressedSecond, second := encodedContent(t, "2")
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
	if _, err := openBundleStore(store.files, store.directory); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(underWay); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("what a dead process had not finished is kept: %v", err)
	}
}

// A node that cannot store a bundle does not reject it: it returns no result, and stops.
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
func TestBundleStoreReportsAFailedCleanup(t *testing.T) {
	dir := t.TempDir()
	if _, err := openBundleStore(durable.Files{FS: stuckDisk{}}, dir); err != nil {
		t.Errorf("nothing is left behind: %v", err)
	}
	if err := os.WriteFile(filepath.Join(dir, "unfinished"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := openBundleStore(durable.Files{FS: stuckDisk{}}, dir); !errors.Is(err, errBundle) {
		t.Errorf("%v", err)
	}
}

func TestFilesThatAreNoBundles(t *testing.T) {
	store, err := openBundleStore(durable.Files{FS: durable.Disk{}}, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	encoded, compressed, one := encodedContent(t, "{}")
	_, _, other := encodedContent(t, "[]")
	if err := store.put(one, compressed, int64(len(encoded))); err != nil {
		t.Fatal(err)
	}
	whole, err := os.ReadFile(store.path(one))
	if err != nil {
		t.Fatal(err)
	}
	for name, content := range map[string][]byte{"another content": whole, "a beginning": whole[:len(bundleMagic)+3], "nothing": nil} {
		if err := os.WriteFile(store.path(other), content, 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := store.get(other); !errors.Is(err, errBundle) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestDeletedBundleDirectoryIsRecreated(t *testing.T) {
	directory := filepath.Join(t.TempDir(), "bundles")
	store, err := openBundleStore(durable.Files{FS: durable.Disk{}}, directory)
	if err = errors.Join(err, os.RemoveAll(directory)); err != nil {
		t.Fatal(err)
	}
	encoded, compressed, digest := encodedContent(t, "{}")
	if err := store.put(digest, compressed, int64(len(encoded))); err != nil {
		t.Fatal(err)
	}
	if got, err := store.get(digest); err != nil || !bytes.Equal(got, encoded) {
		t.Errorf("read %q, %v", got, err)
	}
}
