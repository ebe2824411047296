//go:build system

package postgis

import (
	"context"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

// A tile may be kept as long as the state of its table is the same. So each commit has to change the state, and what can change
// without a commit on this server must not have one.
func TestStateOfATable(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "states", `
CREATE TABLE towns (id int PRIMARY KEY, geom geometry(Point, 4326));
CREATE MATERIALIZED VIEW copy AS SELECT * FROM towns;
CREATE VIEW young AS SELECT * FROM towns WHERE now() < '2100-01-01';
CREATE TABLE parted (id int, geom geometry(Point, 4326)) PARTITION BY RANGE (id);
CREATE TABLE parted_1 PARTITION OF parted FOR VALUES FROM (0) TO (100);
CREATE TABLE secret (LIKE towns); ALTER TABLE secret ENABLE ROW LEVEL SECURITY;
CREATE EXTENSION postgres_fdw; CREATE SERVER other FOREIGN DATA WRAPPER postgres_fdw;
CREATE FOREIGN TABLE elsewhere (id int, geom geometry(Point, 4326)) SERVER other;
CREATE TABLE mixed (id int, geom geometry(Point, 4326)) PARTITION BY RANGE (id);
CREATE FOREIGN TABLE mixed_1 PARTITION OF mixed FOR VALUES FROM (0) TO (100) SERVER other`)
	source := d.open()
	state := func(table string) string {
		t.Helper()
		found, err := source.(registry.Dated).State(t.Context(), pointLayer(table))
		if err != nil {
			t.Fatalf("%s: %v", table, err)
		}
		return found
	}
	for table, has := range map[string]bool{
		"towns": true, "copy": true, "parted": true, "young": false, "secret": false, "elsewhere": false, "mixed": false,
	} {
		if found := state(table); (found != "") != has {
			t.Errorf("%s has the state %q", table, found)
		}
	}

	seen := map[string]string{}
	changed := func(what string) {
		t.Helper()
		now := state("towns")
		if before, known := seen[now]; known {
			t.Errorf("%s: the state is the same as after %s", what, before)
		}
		seen[now] = what
		if state("towns") != now {
			t.Errorf("%s: the state changes although nobody writes", what)
		}
	}
	changed("the beginning")
	d.run("INSERT INTO towns VALUES (1, 'SRID=4326;POINT(1 1)')")
	changed("an insertion")
	var open []*pgx.Conn
	for i := range 2 {
		conn, err := pgx.Connect(t.Context(), d.server.URL(postgres.Admin, postgres.AdminPassword, d.name))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = conn.Close(context.Background()) })
		if _, err := conn.Exec(t.Context(), "BEGIN; INSERT INTO towns VALUES ($1, NULL)", pgx.QueryExecModeSimpleProtocol, i+2); err != nil {
			t.Fatal(err)
		}
		open = append(open, conn)
	}
	d.run("DELETE FROM towns WHERE id = 1") // ends after the others have begun
	changed("a deletion")
	for _, conn := range open {
		if _, err := conn.Exec(t.Context(), "COMMIT"); err != nil {
			t.Fatal(err)
		}
		changed("a commit of an older transaction")
	}
	d.run("TRUNCATE towns")
	changed("TRUNCATE")
	if err := d.server.Kill(); err != nil {
		t.Fatal(err)
	}
	if err := d.server.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	changed("a crash")
}

func TestTilesTellTheStateOfTheirServer(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "told", oneCity)
	for _, connection := range []string{d.connection(), startPooler(t, d, "transaction", "")} {
		source, err := openSource(t, connection)
		if err != nil {
			t.Fatal(err)
		}
		var got string
		tile, err := source.(registry.Tiler).Tile(t.Context(), pointLayer("cities"), geo.Tile{Name: "c", Limit: 10, ReadAt: func(state string) { got = state }})
		if want, _ := source.(registry.Dated).State(t.Context(), pointLayer("cities")); err != nil || len(tile) == 0 || got == "" || got != want {
			t.Errorf("a tile of %d bytes was read at %q, want %q: %v", len(tile), got, want, err)
		}
	}
}

func TestTilesOfAServerThatHidesItsState(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "hides", oneCity+"REVOKE EXECUTE ON FUNCTION pg_last_wal_replay_lsn FROM PUBLIC")
	s := serve(t, d.connection())
	s.deploy("1", "Cities", "name")
	s.expect("/tiles/WebMercatorQuad/0/0/0", "Aosta")
	d.run("UPDATE cities SET name = 'Biella'")
	s.expect("/tiles/WebMercatorQuad/0/0/0", "Biella")
}
