//go:build system

package postgis

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/geo/mvt"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
	"github.com/honua-io/honua-gitops/test/lib/tiles"
)

// Every place that has features shows one, whatever their shapes and their reference system are, and zoomed in, all are there.
func TestCrowdedTiles(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "crowded", "CREATE TABLE places (id integer PRIMARY KEY, kind text, geom geometry(Point, 4326))")
	var rows []string
	for _, place := range tiles.Crowd() {
		rows = append(rows, fmt.Sprintf("(%d, '%s', ST_Point(%f, %f, 4326))", place.ID, place.Kind, place.Lon, place.Lat))
	}
	d.run("INSERT INTO places VALUES " + strings.Join(rows, ",") + "; ANALYZE places; GRANT SELECT ON places TO " + reader)
	for _, test := range []struct {
		name, kind, shape string
		srid              int
		loads             bool // all features can be read at once
	}{
		{"places", "Point", "", 4326, true}, // with an index of the ids
		{"points", "Point", "geom", 4326, true},
		{"mercator", "Point", "ST_Transform(geom, 3857)", 3857, true},
		{"national", "Point", "ST_Transform(geom, 25832)", 25832, false},
		{"degrees", "Point", "ST_Transform(geom, 4258)", 4258, false},
		{"roads", "LineString", "ST_MakeLine(geom, ST_Translate(geom, 5e-6, 5e-6))", 4326, false},
		{"houses", "Polygon", "ST_Expand(geom, 5e-6)", 4326, false},
		{"plots", "Polygon", "ST_Transform(ST_Expand(geom, 5e-6), 25832)", 25832, false},
	} {
		t.Run(test.name, func(t *testing.T) {
			if test.shape != "" {
				d.run(fmt.Sprintf("CREATE TABLE %[1]s AS SELECT id, kind, %[2]s::geometry(%[3]s, %[4]d) AS geom FROM places; CREATE INDEX ON %[1]s USING gist (geom); ANALYZE %[1]s; GRANT SELECT ON %[1]s TO "+reader,
					test.name, test.shape, test.kind, test.srid))
			}
			source := d.open()
			layer := &model.Layer{ID: test.name, Table: test.name, IDColumn: "id", GeometryColumn: "geom", GeometryType: test.kind, SRID: test.srid}
			loaded := source.(registry.Loader).Load(t.Context(), layer, geo.Tile{Limit: tiles.CrowdLimit}, 1<<20)
			if (loaded != nil) != test.loads {
				t.Fatalf("all features were read at once: %v", loaded != nil)
			}
			tiles.CheckCrowd(t, test.kind, func(matrix, row, column int, kind string) []byte {
				tile := geo.Tile{Matrix: matrix, Row: row, Column: column, Name: "crowd", Limit: tiles.CrowdLimit}
				if kind != "" {
					tile.Query.Where = &cql.Filter{Root: &cql.Comparison{Property: "kind", Type: "string", Operator: cql.Equal, Value: kind}, EPSG: geo.WGS84}
				}
				drawn, err := source.(registry.Tiler).Tile(t.Context(), layer, tile)
				if err != nil {
					t.Fatal(err)
				}
				if loaded != nil && kind == "" {
					if together, ok := loaded.Tile(tile); ok != (matrix <= mvt.FinestMatrix) || (ok && !slices.Equal(together, drawn)) {
						t.Errorf("%d/%d/%d shows other features if all are read at once: %v", matrix, row, column, ok)
					}
				}
				return drawn
			})
		})
	}
}

// After the first tile of a crowded layer, the others need nothing from its table until something is written: they come while
// another session has locked it. After a change, they show the new rows.
func TestTilesNeedOneReading(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "reading", `
		CREATE TABLE cities (id int PRIMARY KEY, geom geometry(Point, 4326), name text);
		INSERT INTO cities SELECT i, ST_Point(random() * 360 - 180, 1 + random() * 80, 4326), 'north' FROM generate_series(1, 8000) i;
		ANALYZE cities`)
	s := serve(t, d.connection())
	s.deploy("reading", "Cities", "name")
	draw := func(matrix, row, column int) []tiles.Feature {
		t.Helper()
		response, err := s.server.Client().Get(fmt.Sprintf("%s/ogc/collections/cities/tiles/WebMercatorQuad/%d/%d/%d", s.server.URL, matrix, row, column))
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		tile, err := io.ReadAll(response.Body)
		if err != nil || response.StatusCode >= http.StatusBadRequest {
			t.Fatalf("%d/%d/%d: %s %s %v", matrix, row, column, response.Status, tile, err)
		}
		return tiles.Decode(t, tile).Features
	}
	if shown := draw(0, 0, 0); len(shown) < 1000 || len(shown) > 3500 {
		t.Errorf("the world has %d features", len(shown))
	}
	importing := d.lock("cities")
	north := 0
	for column := range 4 {
		north += len(draw(2, 0, column)) + len(draw(2, 1, column))
		if south := draw(2, 3, column); len(south) != 0 {
			t.Errorf("%d features in the south", len(south))
		}
	}
	if north < 7000 {
		t.Errorf("level 2 has %d features", north)
	}
	if err := importing.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	d.run("INSERT INTO cities VALUES (9000, 'SRID=4326;POINT(100 -70)', 'south')")
	if south := draw(2, 3, 3); len(south) != 1 || south[0].ID != 9000 || south[0].Tags["name"] != "south" {
		t.Errorf("after a change, the south has %v", south)
	}
}

// idsIn returns the sorted ids of a tile's features, or their property id if they have none.
func idsIn(t *testing.T, tile []byte) []string {
	t.Helper()
	var ids []string
	for _, f := range tiles.Decode(t, tile).Features {
		ids = append(ids, fmt.Sprint(f.ID, f.Tags["id"]))
	}
	slices.Sort(ids)
	return ids
}

// If all points are read at once, tiles obey filters and hide columns as they do otherwise, also with texts as ids, with places
// beyond 180 degrees, and with points without a place.
func TestTilesOfPointsInMemory(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "memory", `
		CREATE TABLE towns (id text PRIMARY KEY, kind text, secret int, noted timestamp, geom geometry(Point, 4326));
		INSERT INTO towns SELECT 'town ' || i, CASE WHEN i % 50 = 0 THEN 'rare' END, 77001, '2026-01-02 03:04:05', ST_Point(random() * 360, random() * 160 - 80, 4326) FROM generate_series(1, 5000) i;
		INSERT INTO towns VALUES ('none', 'rare', 77001, NULL, NULL), ('empty', 'rare', 77001, NULL, 'SRID=4326;POINT EMPTY');
		CREATE INDEX ON towns USING gist (geom); ANALYZE towns`)
	source := d.open()
	layer := &model.Layer{ID: "towns", Table: "towns", GeometryColumn: "geom", GeometryType: "Point", SRID: 4326,
		Properties: []model.Property{{Name: "id", Type: "string"}, {Name: "kind", Type: "string"}, {Name: "noted", Type: "datetime"}}}
	rare := geo.Query{Where: &cql.Filter{Root: &cql.Comparison{Property: "kind", Type: "string", Operator: cql.Equal, Value: "rare"}, EPSG: geo.WGS84}}
	for _, q := range []geo.Query{{}, rare} {
		tile := geo.Tile{Name: "towns", Limit: 50, Query: q}
		loaded := source.(registry.Loader).Load(t.Context(), layer, tile, 1<<20)
		if loaded == nil {
			t.Fatal("the points were not read at once")
		}
		for tile.Matrix = range 3 {
			for number := range 1 << (2 * tile.Matrix) {
				tile.Row = number >> tile.Matrix
				tile.Column = number & (1<<tile.Matrix - 1)
				alone, err := source.(registry.Tiler).Tile(t.Context(), layer, tile)
				if err != nil {
					t.Fatal(err)
				}
				together, _ := loaded.Tile(tile)
				want := idsIn(t, alone)
				if got := idsIn(t, together); !slices.Equal(want, got) || (len(got) == 0 && tile.Matrix == 0) {
					t.Errorf("%+v: %d features, not %d", tile, len(got), len(want))
				}
				for _, f := range tiles.Decode(t, together).Features {
					if _, shown := f.Tags["secret"]; shown || f.Tags["noted"] != "2026-01-02T03:04:05Z" || (f.Tags["kind"] != "rare" && q.Where != nil) {
						t.Fatalf("%+v: %v", tile, f.Tags)
					}
				}
			}
		}
	}
}

// All points of a layer are read at once only if a tile needs many of them, and if they take neither much memory nor long.
func TestPointsThatAreNotReadAtOnce(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "alone", `
		CREATE TABLE towns (id int PRIMARY KEY, geom geometry(Point, 4326), name text);
		ALTER TABLE towns ALTER name SET STORAGE EXTERNAL; -- long texts are in a table of their own
		INSERT INTO towns SELECT i, ST_Point(i * 0.36 - 180, 1, 4326), repeat('long ', 1000) FROM generate_series(1, 1000) i;
		CREATE TABLE unknown AS TABLE towns;
		ANALYZE towns`)
	source := d.open().(registry.Loader)
	const limit = 1 << 20
	small := []model.Property{{Name: "id", Type: "integer"}}
	for _, test := range []struct {
		name, table string
		properties  []model.Property
		tile        geo.Tile
		limit       int
		loads       bool
	}{
		{"few properties", "towns", small, geo.Tile{Limit: 100}, limit, true},
		{"the table is too large", "towns", small, geo.Tile{Limit: 100}, 1 << 15, false},
		{"a tile that has room for all", "towns", small, geo.Tile{Limit: 2000}, limit, false},
		{"a tile of a small part", "towns", small, geo.Tile{Matrix: 7, Row: 63, Column: 63, Limit: 1}, limit, false},
		{"no estimate", "unknown", small, geo.Tile{Limit: 100}, limit, false},
		{"long texts", "towns", nil, geo.Tile{Limit: 100}, limit, false},
		{"after long texts", "towns", small, geo.Tile{Limit: 100}, limit, false},
	} {
		layer := &model.Layer{ID: "towns", Table: test.table, IDColumn: "id", GeometryColumn: "geom", GeometryType: "Point", SRID: 4326, Properties: test.properties}
		if loaded := source.Load(t.Context(), layer, test.tile, test.limit); (loaded != nil) != test.loads {
			t.Errorf("%s: all points were read: %v", test.name, loaded != nil)
		}
	}
}

// A table can have more points in a tile than this program reads. The database then chooses one for each pixel.
func TestVeryCrowdedTile(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "towns", `
		CREATE TABLE towns (id integer PRIMARY KEY, geom geometry(Point, 4326));
		INSERT INTO towns SELECT i, ST_Point(10 + i % 7, 50 + i % 5, 4326) FROM generate_series(1, 70000) i;
		INSERT INTO towns VALUES (0, ST_Point(-41.3, 30.4, 4326));
		CREATE INDEX ON towns USING gist (geom); ANALYZE towns; GRANT SELECT ON towns TO `+reader)
	layer := &model.Layer{ID: "towns", Table: "towns", GeometryColumn: "geom", GeometryType: "Point", SRID: 4326}
	drawn, err := d.open().(registry.Tiler).Tile(t.Context(), layer, geo.Tile{Name: "towns", Limit: 300})
	if err != nil {
		t.Fatal(err)
	}
	features := tiles.Decode(t, drawn).Features
	places := map[[2]int64]bool{}
	lone := false
	for _, f := range features {
		places[f.Paths[0][0]] = true
		lone = lone || f.ID == 0
	}
	if len(features) != 36 || len(places) != 36 || !lone {
		t.Errorf("%d features at %d places; the lone one is there: %v", len(features), len(places), lone)
	}
}
