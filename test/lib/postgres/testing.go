//go:build linux

package postgres

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/jackc/pgx/v5"
)

// ForTest starts a server, and stops it after the test. If the test fails, its output contains the server's log.
func ForTest(t testing.TB) *Server {
	t.Helper()
	dir := TempDir(t)
	if err := unpackData(t.Context(), dir); err != nil {
		t.Fatal(err)
	}
	return startForTest(t, dir)
}

// Standby starts a streaming replica of the server, and stops it after the test. SELECT pg_promote() makes it a primary.
func (s *Server) Standby(t testing.TB) *Server {
	t.Helper()
	standby := &Server{Dir: TempDir(t)}
	if err := give(standby.Dir); err != nil {
		t.Fatal(err)
	}
	backup := standby.command(t.Context(), "pg_basebackup", "-d", s.URL(Admin, AdminPassword, "postgres"), "-D", standby.data(),
		"--write-recovery-conf", "--checkpoint=fast", "--no-sync")
	if out, err := backup.CombinedOutput(); err != nil {
		t.Fatalf("pg_basebackup: %v\n%s", err, out)
	}
	return startForTest(t, standby.Dir)
}

// Begin runs SQL in a transaction, which holds its locks until commit is called.
func (s *Server) Begin(t testing.TB, database, sql string) (commit func()) {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), s.URL(Admin, AdminPassword, database))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close(t.Context()) })
	run := func(sql string) {
		if _, err := conn.Exec(t.Context(), sql); err != nil {
			t.Fatalf("%s: %v", sql, err)
		}
	}
	run("BEGIN; " + sql)
	return func() { run("COMMIT") }
}

func startForTest(t testing.TB, dir string) *Server {
	t.Helper()
	server, err := New(t.Context(), dir, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := server.Close(); err != nil {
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
