package node

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// The hash of a file follows the file, also if somebody edits it in place or replaces it by one of the same size and time.
func TestHashOfAFileFollowsIt(t *testing.T) {
	dir := t.TempDir()
	root, err := os.OpenRoot(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()
	path := filepath.Join(dir, "a.geojson")
	at := time.Unix(1_700_000_000, 0)
	write := func(path, content string, at time.Time) {
		t.Helper()
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Chtimes(path, at, at); err != nil {
			t.Fatal(err)
		}
	}
	var hashes fileHashes
	seen := map[string]string{}
	look := func(what string) {
		t.Helper()
		hash := hashes.of(t.Context(), root, "a.geojson")
		if before, known := seen[hash]; known || hash == "" {
			t.Errorf("%s: %q, as %s", what, hash, before)
		}
		seen[hash] = what
	}
	write(path, "one", at)
	look("the first content")
	write(path, "two", at.Add(time.Second))
	look("edited in place")
	write(path, "three", at.Add(time.Second))
	look("edited within the same moment")
	write(path+".new", "seven", at.Add(time.Second))
	if err := os.Rename(path+".new", path); err != nil {
		t.Fatal(err)
	}
	look("replaced")
	if hash := hashes.of(t.Context(), root, "missing"); hash != "" {
		t.Errorf("a missing file has the hash %s", hash)
	}
	write(path, "eleven", at)
	ended, end := context.WithCancel(t.Context())
	end()
	if hash := hashes.of(ended, root, "a.geojson"); hash != "" {
		t.Errorf("without time, the hash is %s", hash)
	}
}
