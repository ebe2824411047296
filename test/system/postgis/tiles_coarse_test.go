//go:build system

package postgis

import (
	"fmt"
	"io"
	"net"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/paulmach/orb"
	"github.com/paulmach/orb/clip"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
	"github.com/honua-io/honua-gitops/test/lib/tiles"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// A small table is read exactly and converted by the database. A view of it has an unknown size, and is read coarsely.
func TestCoarseTilesMatchExactOnes(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "coarse", `
		INSERT INTO spatial_ref_sys (srid, proj4text) VALUES (990001, '+proj=tmerc +lon_0=9 +ellps=WGS84');
		UPDATE spatial_ref_sys SET auth_name = NULL, srtext = NULL, proj4text = '+proj=utm +zone=32 +ellps=intl' WHERE srid = 32632`)
	source := d.open()
	for srid, at := range map[int]orb.Point{
		4326: {15, 78}, 3857: {9, 50}, 25832: {9, 50}, 4258: {9, 50}, 27700: {-2, 53}, 2263: {-74, 40.7},
		2193: {179.995, -40}, 3413: {134.995, 75}, 990001: {9, 50}, 32632: {9, 50},
	} {
		d.run(fmt.Sprintf(`CREATE TABLE t%[1]d AS SELECT id, ST_Transform(ST_Translate(
				ST_Scale(ST_GeomFromText(shape, 4326), 0.01, 0.01), %[2]f, %[3]f), %[1]d) AS geom
			FROM unnest(ARRAY['POLYGON((0 0, 9 0, 9 9, 0 9, 0 0), (1 1, 2 1, 2 2, 1 1))', 'LINESTRING ZM (0 0 1 2, 9 9 3 4)',
				'MULTIPOINT(0 0, 0.2 0.2)', 'GEOMETRYCOLLECTION(POINT(0 0), MULTILINESTRING((0 0, 9 1), (0 0, 1 9)))',
				'TIN Z (((0 0 0, 9 0 0, 9 9 9, 0 0 0)))', 'POLYGON EMPTY', NULL]) WITH ORDINALITY u(shape, id);
			CREATE VIEW v%[1]d AS TABLE t%[1]d; GRANT SELECT ON t%[1]d, v%[1]d TO %[4]s`, srid, at[0], at[1], reader))
		for _, zoom := range []int{5, 9, 13} {
			exact := featuresIn(t, source, shapesOf(fmt.Sprint("t", srid), srid), tileAt(at, zoom))
			coarse := featuresIn(t, source, shapesOf(fmt.Sprint("v", srid), srid), tileAt(at, zoom))
			if len(exact) != 5 || len(coarse) != 5 {
				t.Errorf("EPSG:%d at zoom %d: %d and %d features", srid, zoom, len(exact), len(coarse))
				continue
			}
			for i := range exact {
				want := boundInTile(exact[i])
				got := boundInTile(coarse[i])
				if !want.Pad(1).Union(got).Equal(want.Pad(1)) || !got.Pad(1).Union(want).Equal(got.Pad(1)) {
					t.Errorf("EPSG:%d at zoom %d: got %v, want %v", srid, zoom, coarse[i], exact[i])
				}
			}
		}
	}
}

// boundInTile leaves out the buffer, which only a coarse tile fills across the antimeridian.
func boundInTile(f tiles.Feature) orb.Bound {
	visible := orb.Bound{Max: orb.Point{4096, 4096}}
	var points orb.MultiPoint
	for _, path := range f.Rings() {
		if f.Type == 3 {
			points = append(points, clip.Ring(visible, path)...)
		} else {
			points = append(points, slices.Concat(clip.LineString(visible, append(orb.LineString(path), path[len(path)-1]))...)...)
		}
	}
	return points.Bound()
}

// plots has too many rows for a tile.
const plots = `
	CREATE TABLE plots AS SELECT i AS id, 'a"b\, {' || i AS code, 'open' AS status, repeat(i::text, 20) AS note,
		ST_Expand(ST_Point(500000 + i % 150 * 30, 5500000 + i / 150 * 30, 25832), 15)::geometry(Polygon, 25832) AS geom
	FROM generate_series(1, 20000) i;
	ALTER TABLE plots ADD PRIMARY KEY (id), ADD UNIQUE (code), ALTER code SET NOT NULL;
	CREATE INDEX ON plots USING gist (geom); ANALYZE plots;
	CREATE VIEW streamed AS TABLE plots`

func TestLowZoomTileReadsFewValuesAndConvertsNoRows(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "deferred", plots)
	tile := tileAt(orb.Point{9.02, 49.67}, 8)
	var received atomic.Int64
	source := d.openObserved(received.Store)
	// The node converts one point for comparison.
	d.run(`ALTER FUNCTION ST_Transform(geometry, int) RENAME TO original;
		CREATE FUNCTION ST_Transform(g geometry, srid int) RETURNS geometry LANGUAGE plpgsql IMMUTABLE AS
		'BEGIN ASSERT ST_SRID(g) <> 25832 OR ST_NPoints(g) = 1; RETURN original(g, srid); END'`)
	for _, key := range []string{"id", "code"} {
		table := shapesOf("plots", 25832)
		view := shapesOf("streamed", 25832)
		table.IDColumn = key
		view.IDColumn = key
		want := featuresIn(t, source, view, tile)
		before := received.Load()
		got := featuresIn(t, source, table, tile)
		if perRow := (received.Load() - before) / 20_000; perRow > 70 { // a whole row has 240
			t.Errorf("by %s: %d bytes for each row", key, perRow)
		}
		if len(got) < 100 || !reflect.DeepEqual(got, want) {
			t.Errorf("by %s: %d features differ from the %d of a view", key, len(got), len(want))
		}
	}
}

func TestRowsHiddenDuringAScanRevealNoValues(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "hiding", plots)
	hide := sync.OnceFunc(func() { d.run("UPDATE plots SET status = 'secret' WHERE id % 2 = 0") })
	source := d.openObserved(func(total int64) {
		if total > 100_000 { // the scan has begun
			hide()
		}
	})
	tile := tileAt(orb.Point{9.02, 49.67}, 8)
	open := &cql.Comparison{Property: "status", Type: "string", Operator: cql.Equal, Value: "open"}
	tile.Query.Where = &cql.Filter{Root: open, EPSG: geo.WGS84}
	features := featuresIn(t, source, shapesOf("plots", 25832), tile)
	hidden := slices.ContainsFunc(features, func(f tiles.Feature) bool { return f.ID%2 == 0 || f.Tags["status"] != "open" })
	if hidden || len(features) == 0 {
		t.Errorf("%d features, with hidden ones: %v", len(features), hidden)
	}
}

func TestCoarseTileSurvivesBadRowsAndLongValues(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "fallbacks", plots+`;
		UPDATE plots SET geom = ST_Translate(geom, 1e9, 0) WHERE id = 1;
		UPDATE plots SET geom = ST_Translate(geom, 'NaN', 0) WHERE id = 2;
		UPDATE plots SET geom = ST_Expand(geom, 400000), note = repeat('x', 1000000) WHERE id BETWEEN 3 AND 42`)
	var omitted []string
	features := featuresIn(t, d.open(), shapesOf("plots", 25832), geo.Tile{Omitted: func(names []string) { omitted = names }})
	if len(features) != 41 || features[0].ID != 3 || features[0].Tags["status"] != "open" || fmt.Sprint(omitted) != "[note]" {
		t.Errorf("%d features without %v", len(features), omitted)
	}
}

// openObserved opens a database through a relay, which calls observe with the total bytes before it passes more to the node.
func (d *database) openObserved(observe func(total int64)) registry.Source {
	d.t.Helper()
	ctx := d.t.Context()
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		d.t.Fatal(err)
	}
	var relays sync.WaitGroup
	d.t.Cleanup(func() {
		_ = listener.Close()
		wait.Done(d.t, relays.Wait)
	})
	relay := func(to net.Conn, from io.Reader) {
		relays.Go(func() {
			_, _ = io.Copy(to, from)
			_ = to.Close()
		})
	}
	counter := &byteCounter{observe: observe}
	relays.Go(func() {
		for node, err := listener.Accept(); err == nil; node, err = listener.Accept() {
			server, err := new(net.Dialer).DialContext(ctx, "tcp", fmt.Sprint("127.0.0.1:", d.server.Port))
			if err != nil {
				_ = node.Close()
				continue
			}
			relay(server, node)
			relay(node, io.TeeReader(server, counter))
		}
	})
	source, err := openSource(d.t, fmt.Sprintf("postgres://%s:%s@%s/%s?sslmode=disable", reader, password, listener.Addr(), d.name))
	if err != nil {
		d.t.Fatal(err)
	}
	return source
}

type byteCounter struct {
	total   atomic.Int64
	observe func(total int64)
}

func (c *byteCounter) Write(data []byte) (int, error) {
	c.observe(c.total.Add(int64(len(data))))
	return len(data), nil
}
