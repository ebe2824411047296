package filecache

import (
	"context"
	"io"
	"os"
	"testing"
)

func TestScrubDropsADamagedFile(t *testing.T) {
	cache := New(Config{Directory: t.TempDir()})
	file := File{
		Key:     Key{Environment: "production", Layer: "roads", Format: "gpkg"},
		Write:   func(_ context.Context, path string) error { return os.WriteFile(path, []byte("good"), 0o600) },
		Current: func(context.Context) bool { return true },
	}
	scrub := func(environment string) bool { return cache.Scrub(t.Context(), environment, func(int) {}) }
	aborted := false
	download, err := cache.Open(t.Context(), file, func() { aborted = true })
	if err != nil {
		t.Fatal(err)
	}
	defer download.Close()
	if scrub("") || aborted {
		t.Fatal("an intact file counts as damaged")
	}

	if err := os.WriteFile(download.File.Name(), []byte("gooe"), 0o600); err != nil {
		t.Fatal(err)
	}
	if scrub("staging") || !scrub("production") || !aborted {
		t.Fatalf("the damage is not found in its environment alone, or its download goes on: aborted %t", aborted)
	}
	next, err := cache.Open(t.Context(), file, func() {})
	if err != nil {
		t.Fatal(err)
	}
	defer next.Close()
	if content, err := io.ReadAll(next.File); string(content) != "good" {
		t.Errorf("the next download has %q, %v", content, err)
	}
}
