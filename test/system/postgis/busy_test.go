//go:build system

package postgis

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// While an import has locked a table, the other tables of the database answer, and 25 tiles of a slow one arrive. The error
// for the locked table says what has happened.
func TestLockedTableDoesNotTakeTheOthersAway(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "busy", `
CREATE TABLE locked (id int PRIMARY KEY, geom geometry(Point, 4326)); INSERT INTO locked VALUES (1, 'SRID=4326;POINT(1 1)');
CREATE TABLE quiet (id int PRIMARY KEY, geom geometry(Point, 4326)); INSERT INTO quiet VALUES (1, 'SRID=4326;POINT(1 1)');
CREATE FUNCTION slow(geometry) RETURNS geometry LANGUAGE sql VOLATILE AS 'SELECT $1 FROM pg_sleep(0.3)';
CREATE VIEW slow AS SELECT id, slow(geom) AS geom FROM quiet`)
	d.onEachRoute(t, checkLockedTable)
}

func checkLockedTable(t *testing.T, d *database) {
	source := d.open()
	conn := d.lock("locked")
	var all sync.WaitGroup
	for range 12 {
		all.Go(func() {
			_, _, err := tryAsk(t.Context(), source, pointsOf("locked"), geo.Query{})
			if err == nil || !strings.Contains(err.Error(), "another session of the database has locked the table") {
				t.Errorf("the locked table: %v", err)
			}
		})
	}
	for deadline := time.Now().Add(time.Minute); ; { // until requests wait for the lock
		var waiting int
		if err := conn.QueryRow(t.Context(), "SELECT count(*) FROM pg_locks WHERE NOT granted").Scan(&waiting); err != nil {
			t.Fatal(err)
		}
		if waiting > 1 {
			break
		}
		if time.Now().After(deadline) {
			t.Fatal("no request waits for the lock")
		}
	}
	for range 25 {
		all.Go(func() {
			if tile, err := source.(registry.Tiler).Tile(t.Context(), pointsOf("slow"), geo.Tile{Name: "slow", Limit: 10}); err != nil || len(tile) == 0 {
				t.Errorf("a tile of the slow table: %d bytes, %v", len(tile), err)
			}
		})
	}
	if features, _ := ask(t, source, pointsOf("quiet"), geo.Query{}); len(features) != 1 {
		t.Errorf("the quiet table: %v", features)
	}
	wait.Done(t, all.Wait)
}

// pointsOf is a layer of a table with points.
func pointsOf(table string) *model.Layer {
	return &model.Layer{ID: table, Table: table, IDColumn: "id", GeometryColumn: "geom", GeometryType: "Point", SRID: 4326}
}

// lock locks a table for everybody else, as an import does, until the transaction of the returned connection or the test ends.
func (d *database) lock(table string) *pgx.Conn {
	d.t.Helper()
	conn, err := pgx.Connect(d.t.Context(), d.server.URL(postgres.Admin, postgres.AdminPassword, d.name))
	if err != nil {
		d.t.Fatal(err)
	}
	d.t.Cleanup(func() { _ = conn.Close(context.Background()) })
	if _, err := conn.Exec(d.t.Context(), "BEGIN; LOCK TABLE "+table+" IN ACCESS EXCLUSIVE MODE"); err != nil {
		d.t.Fatal(err)
	}
	return conn
}
