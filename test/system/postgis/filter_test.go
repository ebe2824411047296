//go:build system

package postgis

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/test/lib/filters"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
	"github.com/honua-io/honua-gitops/test/lib/seed"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// With a filter in CQL2, PostGIS selects the same features as the other sources, whatever collation the text column
// has.
func TestPostGISFilters(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "filters", filteredTable("places", 4326, filters.Rows())+filteredTable("zone", 32631, filters.Rows()))
	source := d.open()
	ids := func(s registry.Source, table, text string) string {
		t.Helper()
		where, err := cql.ParseText(text, filters.Schema())
		if err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		layer := filters.Layer()
		layer.Table = table
		if table == "zone" {
			layer.SRID = 32631
		}
		features, _ := ask(t, s, layer, geo.Query{Where: where})
		return strings.Trim(fmt.Sprint(idsOf(t, features)), "[]")
	}
	for _, test := range filters.Cases() {
		if got := ids(source, "places", test.Text); got != test.IDs {
			t.Errorf("%s: %q, want %q", test.Text, got, test.IDs)
		}
	}
	// Areas in degrees, features in a zone of UTM.
	for text, want := range map[string]string{
		"S_INTERSECTS(geom,BBOX(-4,6,-2,8))":                                    "6",
		"S_INTERSECTS(geom,POLYGON((4.5 4.5,5.5 4.5,5.5 5.5,4.5 5.5,4.5 4.5)))": "2",
		"NOT S_INTERSECTS(geom,BBOX(-4,-4,9,9))":                                "8",
		"S_INTERSECTS(geom,BBOX(-180,-90,180,90)) AND name LIKE 'z%'":           "2",
	} {
		if got := ids(source, "zone", text); got != want {
			t.Errorf("%s: %q, want %q", text, got, want)
		}
	}
}

var randomFilters = flag.Int("filters", 2000, "how many filters TestRandomFilters makes")

// Random filters on random features select the same features from files, through PostGIS, and in
// PostgreSQL without any of this project's SQL.
func TestRandomFilters(t *testing.T) {
	seed.LogCommand(t)
	d := newDatabase(t, postgres.ForTest(t), "random", "")
	conn, err := pgx.Connect(t.Context(), d.server.URL(postgres.Admin, postgres.AdminPassword, d.name))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(t.Context())
	const filtersEach = 500
	rounds := max(1, *randomFilters/filtersEach)
	r := rand.New(rand.NewPCG(21, 65))
	asked := 0
	some := 0
	for round := range rounds {
		rows := filters.RandomRows(r, 40)
		table := fmt.Sprint("places", round)
		d.make(filteredTable(table, 4326, rows))
		sources := filters.Sources(t, rows)
		sources["PostGIS"] = d.open()
		layer := filters.Layer()
		layer.Table = table
		for range filtersEach {
			filter := filters.Random(r, 3)
			var want string
			if err := conn.QueryRow(t.Context(), "SELECT coalesce(string_agg(id::text, ' ' ORDER BY id), '') FROM "+table+" WHERE "+filter.SQL).Scan(&want); err != nil {
				t.Fatalf("%s: %v", filter.SQL, err)
			}
			where, err := cql.ParseText(filter.CQL2, filters.Schema())
			if err != nil {
				t.Fatalf("%s: %v", filter.CQL2, err)
			}
			for name, source := range sources {
				place := layer
				if name != "PostGIS" {
					place = filters.Layer()
				}
				features, _ := ask(t, source, place, geo.Query{Where: where})
				if got := strings.Trim(fmt.Sprint(idsOf(t, features)), "[]"); got != want {
					t.Errorf("%s, features %d: %s: %q, PostgreSQL %q", name, round, filter.CQL2, got, want)
				}
			}
			asked++
			if want != "" {
				some++
			}
		}
	}
	if asked != rounds*filtersEach || some < asked/2 {
		t.Errorf("%d of %d filters select anything", some, asked)
	}
}

// The database stops searching when the client no longer waits.
func TestPostGISFiltersEnd(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "slow", `CREATE TABLE rows (id int PRIMARY KEY, name text, geom geometry(Point, 4326));
INSERT INTO rows SELECT i, 'n', ST_SetSRID(ST_Point(i, 0), 4326) FROM generate_series(1, 100) i;
CREATE FUNCTION late(text) RETURNS text LANGUAGE sql VOLATILE AS 'SELECT $1 FROM (SELECT pg_catalog.pg_sleep(60)) s';
CREATE VIEW slow AS SELECT id, late(name) AS name, geom FROM rows`)
	d.onEachRoute(t, checkFiltersEnd)
}

func checkFiltersEnd(t *testing.T, d *database) {
	source := d.open()
	layer := &model.Layer{ID: "slow", Table: "slow", GeometryColumn: "geom", GeometryType: "Point", SRID: 4326, IDColumn: "id",
		Properties: []model.Property{{Name: "name", Type: "string"}}}
	conn, err := pgx.Connect(t.Context(), d.server.URL(postgres.Admin, postgres.AdminPassword, d.name))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(t.Context())
	awaitBusy := func(want bool) {
		t.Helper()
		ticks := time.NewTicker(10 * time.Millisecond)
		defer ticks.Stop()
		for deadline := time.Now().Add(30 * time.Second); ; <-ticks.C {
			var busy bool
			if err := conn.QueryRow(t.Context(), "SELECT EXISTS (SELECT FROM pg_stat_activity WHERE wait_event = 'PgSleep')").Scan(&busy); err != nil {
				t.Fatal(err)
			}
			if busy == want {
				return
			}
			if time.Now().After(deadline) {
				t.Fatalf("the database looks for features: %t", busy)
			}
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() {
		_, _, err := tryAsk(ctx, source, layer, geo.Query{Where: parsed(t, "name = 'x'")})
		ended <- err
	}()
	awaitBusy(true)
	cancel()
	if err := wait.Receive(t, ended); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
	awaitBusy(false)
}

// PostGIS sorts like the other sources, whatever collation the text column has, and pages continue from a feature.
func TestPostGISSorts(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "sorted", filteredTable("places", 4326, filters.Rows()))
	filters.CheckOrders(t, "PostGIS", d.open())
}

func filteredTable(table string, srid int, rows []filters.Row) string {
	var sql strings.Builder
	fmt.Fprintf(&sql, `CREATE TABLE %s (id int PRIMARY KEY, geom geometry(Geometry, %d), name text COLLATE "en-x-icu", "the count" bigint, share double precision,
		open boolean, date date, seen timestamptz);`, table, srid)
	literal := func(value any) string {
		switch value := value.(type) {
		case nil:
			return "NULL"
		case string:
			return "'" + strings.ReplaceAll(value, "'", "''") + "'"
		}
		return fmt.Sprint(value)
	}
	for _, r := range rows {
		shape := "NULL"
		if r.Shape != "" {
			shape = fmt.Sprintf("ST_Transform(ST_GeomFromText('%s', 4326), %d)", r.Shape, srid)
		}
		values := []string{shape}
		for _, value := range []any{r.Name, r.Count, r.Share, r.Open, r.Day, r.Seen} {
			values = append(values, literal(value))
		}
		fmt.Fprintf(&sql, "INSERT INTO %s VALUES (%d, %s);", table, r.ID, strings.Join(slices.Clip(values), ", "))
	}
	return sql.String()
}

// A filter uses the index of a table, and does not scan the table.
func TestPostGISFiltersUseIndexes(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "indexed", "")
	for table, test := range map[string]struct{ index, filter string }{
		"named":  {"(name)", "name = 'n777'"},
		"listed": {"(name)", "name IN ('n777','n778')"},
		"boxed":  {"USING gist (geom)", "S_INTERSECTS(geom,BBOX(1.5,-1,3.5,1))"},
		"shaped": {"USING gist (geom)", "S_INTERSECTS(geom,POLYGON((1.5 -1,3.5 -1,3.5 1,1.5 -1)))"},
	} {
		d.make(fmt.Sprintf(`CREATE TABLE %[1]s AS SELECT i AS id, 'n' || i AS name, ST_SetSRID(ST_Point(i / 1000.0, 0), 4326)::geometry(Point, 4326) AS geom
			FROM generate_series(1, 100000) i; CREATE INDEX ON %[1]s %[2]s; ANALYZE %[1]s`, table, test.index))
		before := d.reads(table, func(reads) bool { return true })
		source := d.open()
		layer := &model.Layer{ID: table, Table: table, GeometryColumn: "geom", GeometryType: "Point", SRID: 4326, IDColumn: "id"}
		if features, _ := ask(t, source, layer, geo.Query{Where: parsed(t, test.filter)}); len(features) == 0 {
			t.Errorf("%s: nothing found", test.filter)
		}
		if err := source.Close(); err != nil { // a session reports its statistics when it ends
			t.Error(err)
		}
		if after := d.reads(table, func(r reads) bool { return r.entries > before.entries }); after.scans != before.scans {
			t.Errorf("%s took the table from %+v to %+v", test.filter, before, after)
		}
	}
}

// Sorted pages use the index to find where they begin, at any depth, even if some rows have no value.
func TestPostGISSortsByIndexes(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "ordered", "")
	for table, test := range map[string]struct{ index, column string }{
		"counted": {"(n)", "n"}, "named": {`(name COLLATE "C")`, "name"}, "timed": {"(at)", "at"},
	} {
		d.make(fmt.Sprintf(`CREATE TABLE %[1]s AS SELECT i AS id, nullif(i %% 5000, 7) AS n, 'n' || nullif(i %% 5000, 7) AS name,
			'2020-01-01'::timestamptz + i * '1 minute'::interval AS at, ST_SetSRID(ST_Point(i / 1000.0, 0), 4326)::geometry(Point, 4326) AS geom
			FROM generate_series(1, 100000) i; ALTER TABLE %[1]s ADD PRIMARY KEY (id); CREATE INDEX ON %[1]s %[2]s; ANALYZE %[1]s`, table, test.index))
		before := d.reads(table, func(reads) bool { return true })
		source := d.open()
		layer := &model.Layer{ID: table, Table: table, GeometryColumn: "geom", GeometryType: "Point", SRID: 4326, IDColumn: "id"}
		for _, descending := range []bool{false, true} {
			q := geo.Query{Limit: 100, Sort: []geo.Sort{{Property: test.column, Descending: descending}}}
			for range 20 {
				features, page := ask(t, source, layer, q)
				q.From = page.Next
				if len(features) != 100 || page.Next == nil {
					t.Fatalf("%s: %d features, %+v", table, len(features), page)
				}
			}
			q.From = nil
			if _, page := ask(t, source, layer, q); page.Next == nil {
				t.Errorf("%s: %+v", table, page)
			}
		}
		if err := source.Close(); err != nil { // a session reports its statistics when it ends
			t.Error(err)
		}
		if after := d.reads(table, func(r reads) bool { return r.entries > before.entries }); after.scans != before.scans {
			t.Errorf("sorting %s took the table from %+v to %+v", table, before, after)
		}
	}
}

// A row that cannot be converted into the system of a filter's area is outside every area. The other rows are not
// affected.
func TestPostGISFiltersPassOverBadRows(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "bad", `CREATE TABLE zone (id int PRIMARY KEY, name text, geom geometry(Point, 25832));
INSERT INTO zone SELECT i, 'n', ST_SetSRID(ST_MakePoint(500000 + i, 5500000), 25832) FROM generate_series(1, 60) i WHERE i <> 31;
INSERT INTO zone VALUES (31, 'n', 'SRID=25832;POINT(32500000 5500000)')`)
	layer := &model.Layer{ID: "zone", Table: "zone", GeometryColumn: "geom", GeometryType: "Point", SRID: 25832}
	for filter, want := range map[string]int{
		"S_INTERSECTS(geom,BBOX(5,47,16,55))": 59, "S_INTERSECTS(geom,BBOX(-180,-90,180,90))": 59, "NOT S_INTERSECTS(geom,BBOX(-9,47,-8,55))": 59,
	} {
		source := d.open()
		for range 2 { // the second time the bad row is already known
			if features, _ := ask(t, source, layer, geo.Query{Where: parsed(t, filter)}); len(features) != want {
				t.Errorf("%s: %d features, want %d", filter, len(features), want)
			}
		}
	}
}

func parsed(t *testing.T, text string) *cql.Filter {
	t.Helper()
	where, err := cql.ParseText(text, cql.Schema{Geometry: "geom", EPSG: 4326, Degrees: true, Properties: []model.Property{{Name: "name", Type: "string"}}})
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return where
}
