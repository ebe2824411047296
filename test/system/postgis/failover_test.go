//go:build system

package postgis

import (
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
	"github.com/honua-io/honua-gitops/test/lib/wait"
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

// A load that recreates a table can change the types of its columns, which each connection has prepared.
func TestReloadedTableFailsNoRequest(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, postgres.ForTest(t), "reload", homesSchema)
	source := d.open()
	layer := &model.Layer{ID: "homes", Table: "homes", GeometryColumn: "geom", GeometryType: "Point", SRID: 25832}
	var query func(connections int) error
	query = func(connections int) error {
		if connections == 0 {
			return nil
		}
		_, err := source.Query(t.Context(), layer, geo.Query{Limit: 1}, func([]byte) error { return query(connections - 1) })
		return err
	}
	if err := query(4); err != nil {
		t.Fatal(err)
	}
	d.run("ALTER TABLE homes ALTER name TYPE varchar; CREATE TABLE loaded AS SELECT now() AS at")
	if err := query(1); err != nil {
		t.Fatal(err)
	}
	harness.Eventually(t, harness.DeployWithin, func() error { // or a retry could meet a second outdated connection
		const closed = `DO $$ BEGIN ASSERT NOT EXISTS (
			SELECT FROM pg_stat_activity, loaded WHERE usename = '` + reader + `' AND backend_start < at); END $$`
		return d.server.Run(t.Context(), d.name, closed)
	})
}
