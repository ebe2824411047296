//go:build system

package postgis

import (
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/test/postgres"
	"github.com/honua-io/honua-gitops/test/wait"
)

func TestSilentFirstHostIsTriedOnce(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, postgres.ForTest(t), "failover", homesSchema)
	silent, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var attempts atomic.Int32
	var accepting sync.WaitGroup
	defer wait.Done(t, accepting.Wait)
	defer silent.Close()
	accepting.Go(func() {
		for conn, err := silent.Accept(); err == nil; conn, err = silent.Accept() {
			attempts.Add(1)
			t.Cleanup(func() { _ = conn.Close() })
		}
	})
	connection := fmt.Sprintf("Host=%s,localhost:%d;Database=%s;Username=%s;Password=%s", silent.Addr(), d.server.Port, d.name, reader, password)
	layer := newPlanner(t, connection, homesLayer("homes", "homes")).served.Layers()[0]
	for range 3 {
		d.run("SELECT pg_terminate_backend(pid, 5000) FROM pg_stat_activity WHERE state = 'idle' AND usename = '" + reader + "'")
		if _, err := layer.Get(t.Context(), "1", geo.CRS{}); err != nil {
			t.Fatal(err)
		}
	}
	if got := attempts.Load(); got != 1 {
		t.Errorf("the silent host got %d connections", got)
	}
}
