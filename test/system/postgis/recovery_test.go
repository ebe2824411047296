//go:build system

package postgis

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

func TestGoodRowsKeepTheirGeometryAndFaultsClearAtTheNextProbe(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, postgres.ForTest(t), "bad", "ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO "+reader)
	for table, test := range map[string]struct {
		srid, rows int
		good, bad  string
	}{
		"zone_prefix": {25832, 30000, "500000 + id, 5500000", "32500000 + id, 5500000"},
		"prefixed":    {4647, 300, "32500000 + id, 5500000", "500000 + id, 5500000"},
		// These are inside the box around the round domain of their CRS, so they are found one by one.
		"corner": {3035, 1500, "4321000 + id, 3210000", "15000000 + id, 14000000"},
	} {
		point := func(xy string) string {
			return fmt.Sprintf("ST_SetSRID(ST_Point(%s), %d)::geometry(Point, %[2]d)", xy, test.srid)
		}
		d.run(fmt.Sprintf("CREATE TABLE %s AS SELECT id, %s AS geom FROM generate_series(1, %d) id; ALTER TABLE %[1]s ADD PRIMARY KEY (id)",
			table, point(test.good), test.rows))
		source := d.open()
		layer := layerOfPoints(table, test.srid)
		expect := func(step string, withGeometry int, fault bool) {
			t.Helper()
			findings, err := source.(registry.Prober).Probe(t.Context(), layer)
			found := slices.ContainsFunc(findings, func(f geo.Finding) bool { return f.Code == geo.CodeFeature })
			if err != nil || found != fault {
				t.Errorf("%s, %s: %v, %v", table, step, findings, err)
			}
			for _, q := range []geo.Query{{}, {Sort: []geo.Sort{{Property: "id", Descending: true}}}} {
				q.Limit = test.rows
				features, _ := ask(t, source, layer, q)
				features = slices.DeleteFunc(features, func(f string) bool { return strings.Contains(f, `"geometry":null`) })
				if len(features) != withGeometry {
					t.Errorf("%s, %s: %d rows have a geometry, want %d", table, step, len(features), withGeometry)
				}
			}
			if tile, err := source.(registry.Tiler).Tile(t.Context(), layer, geo.Tile{Limit: 100}); err != nil || len(tile) == 0 {
				t.Errorf("%s, %s: a tile of %d bytes, %v", table, step, len(tile), err)
			}
		}
		d.run(fmt.Sprintf("UPDATE %s SET geom = %s WHERE id %% 4 > 0", table, point(test.bad)))
		expect("after the load", test.rows/4, true)
		d.run(fmt.Sprintf("UPDATE %s SET geom = %s WHERE id %% 4 = 1", table, point(test.good)))
		expect("a third is repaired", test.rows/2, true)
		d.run(fmt.Sprintf("UPDATE %s SET geom = NULL WHERE id %% 4 = 2; DELETE FROM %[1]s WHERE id %% 4 = 3", table))
		expect("the others are emptied or deleted", test.rows/2, false)
	}
}

func TestSmallerPoolOpensWhenConnectionsHaveRunOut(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, postgres.ForTest(t), "limited", homesSchema+"; ALTER ROLE "+reader+" CONNECTION LIMIT 4")
	s := serve(t, d.connection())
	s.template = "${DB_CONNECTION_STRING};Maximum Pool Size=10"
	s.publish(homesLayer("homes", "homes"))
	current, release, _ := s.registry.Current("production")
	var hold func(connections int) error
	hold = func(connections int) error {
		if connections == 0 {
			return nil
		}
		_, err := current.Layers()[0].Query(t.Context(), geo.Query{Limit: 1}, func([]byte) error { return hold(connections - 1) })
		return err
	}
	err := hold(4)
	release()
	if err != nil {
		t.Fatal(err)
	}
	s.template = "${DB_CONNECTION_STRING};Maximum Pool Size=4"
	s.publish(homesLayer("homes", "homes"))
	s.get("/ogc/collections/homes/items", http.StatusOK)
}

func TestErrorsNameTheRightParty(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, postgres.ForTest(t), "parties", `
		CREATE TABLE loaded AS SELECT id, id::text AS lanes, 'SRID=4326;POINT(1 1)'::geometry(Point, 4326) AS geom FROM generate_series(1, 50000) id;
		ALTER TABLE loaded ADD PRIMARY KEY (id);
		UPDATE loaded SET lanes = 'n/a' WHERE id = 1;
		CREATE VIEW roads AS SELECT id, lanes::int AS lanes, geom FROM loaded;
		CREATE EXTENSION postgres_fdw;
		CREATE SERVER other FOREIGN DATA WRAPPER postgres_fdw OPTIONS (host '/nonexistent', dbname 'other');
		CREATE USER MAPPING FOR PUBLIC SERVER other OPTIONS (password_required 'false');
		CREATE FOREIGN TABLE wells (id int, geom geometry(Point, 4326)) SERVER other;
		ALTER ROLE `+reader+` SET temp_file_limit = '64kB'; ALTER ROLE `+reader+` SET work_mem = '64kB'`)
	source := d.open()
	ask(t, source, layerOfPoints("loaded", 4326), geo.Query{})
	const sessions = "SELECT string_agg(pid::text, ' ') FROM pg_stat_activity WHERE backend_type = 'client backend' AND usename = '" + reader + "'"
	before := d.psql(sessions)

	_, _, cast := tryAsk(t.Context(), source, layerOfPoints("roads", 4326), geo.Query{})
	_, _, foreign := tryAsk(t.Context(), source, layerOfPoints("wells", 4326), geo.Query{})
	_, limit := source.(registry.Profiler).CountViolations(t.Context(), layerOfPoints("loaded", 4326), registry.RowRule{Unique: []string{"lanes"}})
	for want, err := range map[string]error{"a value cannot be processed": cast, "foreign server": foreign, "temp_file_limit": limit} {
		if !errors.Is(err, geo.ErrUnavailable) || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "connection failure") {
			t.Errorf("%v, want %q", err, want)
		}
	}
	if findings, err := source.Check(t.Context(), layerOfPoints("wells", 4326)); err != nil || !strings.Contains(fmt.Sprint(findings), "foreign server") {
		t.Errorf("%v, %v", findings, err)
	}
	for _, q := range []geo.Query{{}, {Sort: []geo.Sort{{Property: "id"}}}} {
		q.From = &geo.Cursor{Key: q.Order("id"), Value: "x"}
		if len(q.Sort) > 0 {
			q.From.Value = `["x","1"]`
		}
		if _, _, err := tryAsk(t.Context(), source, layerOfPoints("loaded", 4326), q); !errors.Is(err, geo.ErrCursor) {
			t.Errorf("a cursor of other ids: %v", err)
		}
	}
	if after := d.psql(sessions); after != before {
		t.Errorf("the sessions were %s, and are %s", before, after)
	}
}

func TestProbeUnpacksFewBytes(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, postgres.ForTest(t), "detailed", `
		CREATE TABLE districts AS SELECT id, ST_Buffer(ST_Point(10 + random(), 50 + random(), 4326), 0.004, 1000)::geometry(Polygon, 4326) AS geom
		  FROM generate_series(1, 200) id;
		ALTER TABLE districts ADD PRIMARY KEY (id); SELECT pg_stat_force_next_flush()`)
	source, err := openSource(t, d.connection()+";Connection Idle Lifetime=1")
	if err != nil {
		t.Fatal(err)
	}
	blocks := func() int {
		d.await("SELECT count(*) = 1 FROM pg_stat_activity WHERE datname = 'detailed' AND backend_type = 'client backend'")
		n, err := strconv.Atoi(d.psql("SELECT toast_blks_hit + toast_blks_read FROM pg_statio_user_tables WHERE relname = 'districts'"))
		if err != nil {
			t.Fatal(err)
		}
		return n
	}
	before := blocks()
	layer := layerOfPoints("districts", 4326)
	layer.GeometryType = "Polygon"
	if findings, err := source.(registry.Prober).Probe(t.Context(), layer); err != nil || len(findings) > 0 {
		t.Fatal(findings, err)
	}
	if read := (blocks() - before) * 8192; read == 0 || read > 2<<20 {
		t.Errorf("a probe read %d bytes of a table of 12 MB", read)
	}
}
