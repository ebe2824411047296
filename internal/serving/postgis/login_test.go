package postgis

import (
	"fmt"
	"log/slog"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// secretFile is a connection string that a test replaces.
type secretFile struct{ atomic.Value }

func (f *secretFile) Expand(string) (string, error) { return f.Load().(string), nil }

// The file changes twice: to a login that the server refuses, and to one that it accepts.
func TestConnectionsAreRetiredOnceANewLoginWorks(t *testing.T) {
	db := startServer(t, func(string, string) reply { return reply{} })
	as := func(user string) string {
		return fmt.Sprintf("Host=127.0.0.1;Port=%d;Database=gis;SSL Mode=Disable;Username=%s", db.port, user)
	}
	var file secretFile
	file.Store(as("first"))
	driver, err := New(Config{Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	opened, err := driver.Open(t.Context(), registry.Spec{ConnectionString: as("first"), Template: "${file:/login}", Secrets: &file})
	if err != nil {
		t.Fatal(err)
	}
	defer opened.Close()
	pooledUser := func() string {
		conn, err := opened.(*source).acquire(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Release()
		return conn.Conn().Config().User
	}

	db.change(func() { db.refuses = "28P01" })
	file.Store(as("wrong"))
	wait.Until(t, "the new login is tried", func() (tried bool) {
		db.change(func() { tried = slices.Contains(db.logins, "wrong") })
		return tried
	})
	if user := pooledUser(); user != "first" {
		t.Errorf("a login that fails has replaced the connections: %s", user)
	}
	db.change(func() { db.refuses = "" })
	file.Store(as("second"))
	wait.Until(t, "the pool has the new login", func() bool { return pooledUser() == "second" })
}
