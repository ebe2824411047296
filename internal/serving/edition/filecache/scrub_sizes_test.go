package filecache

import (
	"context"
	"fmt"
	"os"
	"testing"
)

func TestScrubReadsEveryFileToItsLastByte(t *testing.T) {
	cache := New(Config{Directory: t.TempDir()})
	sizes := []int{scrubChunk - 1, scrubChunk, scrubChunk + 1}
	aborted := 0
	var paths []string
	for _, size := range sizes {
		download, err := cache.Open(t.Context(), File{
			Key:     Key{Environment: fmt.Sprint("environment", size), Layer: "roads", Format: "gpkg"},
			Write:   func(_ context.Context, path string) error { return os.WriteFile(path, make([]byte, size), 0o600) },
			Current: func(context.Context) bool { return true },
		}, func() { aborted++ })
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(download.Close)
		paths = append(paths, download.File.Name())
	}
	read := 0
	if found := cache.Scrub(t.Context(), "", func(n int) { read += n }); found || read != 3*scrubChunk {
		t.Fatalf("%d bytes of intact files were read; one is damaged: %t", read, found)
	}

	for i, path := range paths {
		if err := os.WriteFile(path, append(make([]byte, sizes[i]-1), 1), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if found := cache.Scrub(t.Context(), "", func(int) {}); !found || aborted != len(sizes) {
		t.Errorf("damage was found: %t, and %d downloads were aborted", found, aborted)
	}
	if cache.Scrub(t.Context(), "", func(int) {}) {
		t.Error("the next run finds the damage again")
	}
}
