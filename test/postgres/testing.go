//go:build linux

package postgres

import (
	"os"
	"path/filepath"
	"testing"
)

// ForTest starts a server, and stops it after the test. If the test fails, its output contains the server's log.
func ForTest(t testing.TB) *Server {
	t.Helper()
	dir := TempDir(t)
	if err := unpackData(t.Context(), dir); err != nil {
		t.Fatal(err)
	}
	server, err := New(t.Context(), dir, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := server.Stop(); err != nil {
			t.Error(err)
		}
		if t.Failed() {
			log, err := os.ReadFile(filepath.Join(server.Dir, "log"))
			t.Logf("the log of PostgreSQL (%v):\n%s", err, log[max(0, len(log)-16<<10):])
		}
	})
	return server
}

// TempDir returns a folder that is deleted after the test. Unlike the folder of t.TempDir, another user can open it.
func TempDir(t testing.TB) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "postgres")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})
	return dir
}
