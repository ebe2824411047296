package sqlite

import (
	"errors"
	"log/slog"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/dataset/datadir"
)

func TestSettings(t *testing.T) {
	good := Config{DataDirectory: "data", Logger: slog.New(slog.DiscardHandler)}
	for name, spoil := range map[string]func(*Config){
		"": func(*Config) {}, "no folder": func(c *Config) { c.DataDirectory = "" }, "no logger": func(c *Config) { c.Logger = nil },
		"a negative interval": func(c *Config) { c.RefreshInterval = -1 }, "fewer than no connections": func(c *Config) { c.Connections = -1 },
	} {
		config := good
		spoil(&config)
		if err := config.Validate(); errors.Is(err, errConfig) != (name != "") {
			t.Errorf("%q: %v", name, err)
		}
	}
}

// SQLite would wait for somebody who writes into a pipe.
func TestPipesAreNotOpened(t *testing.T) {
	dir := t.TempDir()
	if err := syscall.Mkfifo(filepath.Join(dir, "pipe.gpkg"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := openSource(t, dir, "pipe.gpkg"); err == nil || !strings.Contains(err.Error(), "is not a regular file") {
		t.Error(err)
	}
}

// A file that was replaced is closed after its last request, and no new request gets it.
func TestReplacedFilesAreClosed(t *testing.T) {
	dir := t.TempDir()
	towns(t, dir)
	s := mustOpen(t, dir, "towns.gpkg").(*source)
	old := s.current.Load()
	if err := s.use(t.Context(), func(*file) error {
		old.stamp = datadir.Stamp{} // now the file on disk is another one
		return s.refresh(t.Context())
	}); err != nil {
		t.Fatal(err)
	}
	next := s.current.Load()
	if next == old || old.acquire() || old.db.PingContext(t.Context()) == nil {
		t.Error("the old file is still open")
	}
	s.config.RefreshInterval = time.Hour
	s.current.Store(old)
	go s.current.Store(next) // a request that has just seen the old file continues with the new one
	if err := s.use(t.Context(), func(f *file) error { return f.db.PingContext(t.Context()) }); err != nil {
		t.Error(err)
	}
}

// Only a file with a write-ahead log may be opened without locks, because others may be changed at any time.
func TestFilesWithALog(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "x.gpkg")
	g := newGPKG(t, path)
	if isLogged(path) || isLogged(filepath.Join(dir, "missing.gpkg")) {
		t.Error("it has no log yet")
	}
	g.run("PRAGMA journal_mode = WAL")
	finish(t, g)
	if !isLogged(path) {
		t.Error("its log is not seen")
	}
}
