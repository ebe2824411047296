//go:build system

package postgis

import (
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

const extentTables = `
CREATE TABLE whole (id integer PRIMARY KEY, geom geometry(Point, 4326), small int2, wide int8, tags text[], huge int8 DEFAULT 9007199254740993);
INSERT INTO whole SELECT i, ST_SetSRID(ST_Point(i / 100.0 - 50, i % 70), 4326), 1, 5000000000 FROM generate_series(1, 9000) i;
INSERT INTO whole VALUES (0, NULL), (-1, ST_SetSRID('POINT EMPTY'::geometry, 4326));
CREATE INDEX ON whole USING gist (geom);
CREATE TABLE partly (LIKE whole INCLUDING ALL); INSERT INTO partly SELECT * FROM whole;
DROP INDEX partly_geom_idx; CREATE INDEX partly_geom_idx ON partly USING gist (geom) WHERE id < 10;
CREATE TABLE parent (LIKE whole INCLUDING ALL); CREATE TABLE child () INHERITS (parent); INSERT INTO child SELECT * FROM whole;
INSERT INTO parent VALUES (-2, ST_SetSRID(ST_Point(1, 1), 4326));
CREATE VIEW seen AS SELECT * FROM whole;
CREATE TABLE globe (id integer PRIMARY KEY, geom geography(Point, 4326)); INSERT INTO globe SELECT id, geom FROM whole WHERE id > 0;
CREATE INDEX ON globe USING gist (geom);
CREATE TABLE metres (id integer PRIMARY KEY, geom geometry(Point, 3035));
INSERT INTO metres SELECT i, ST_Transform(ST_SetSRID(ST_Point(i % 30, 40 + i % 27), 4326), 3035) FROM generate_series(1, 900) i;
CREATE INDEX ON metres USING gist (geom);
CREATE TABLE nothing (id integer PRIMARY KEY, geom geometry(Point, 4326)); CREATE INDEX ON nothing USING gist (geom);`

// An extent holds all geometries that a layer shows, whatever index there is, and is hardly larger.
func TestExtents(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "extents", extentTables)
	s := d.open()
	extent := func(table string, srid int) *geo.BBox {
		t.Helper()
		box, err := s.(registry.Bounded).Extent(t.Context(), &model.Layer{ID: table, Table: table, GeometryColumn: "geom", IDColumn: "id", SRID: srid})
		if err != nil {
			t.Fatalf("%s: %v", table, err)
		}
		return box
	}
	for _, c := range []struct {
		table  string
		srid   int
		want   geo.BBox
		margin float64 // degrees
	}{
		{"whole", 4326, geo.BBox{MinX: -49.99, MaxX: 40, MaxY: 69}, 1e-4},
		{"partly", 4326, geo.BBox{MinX: -49.99, MaxX: 40, MaxY: 69}, 0},
		{"parent", 4326, geo.BBox{MinX: -49.99, MaxX: 40, MaxY: 69}, 0},
		{"seen", 4326, geo.BBox{MinX: -49.99, MaxX: 40, MaxY: 69}, 0},
		{"globe", 4326, geo.BBox{MinX: -49.99, MaxX: 40, MaxY: 69}, 0},
		{"metres", 3035, geo.BBox{MinX: 0, MinY: 40, MaxX: 29, MaxY: 66}, 15},
	} {
		got := extent(c.table, c.srid)
		if got == nil || got.MinX > c.want.MinX || got.MinY > c.want.MinY || got.MaxX < c.want.MaxX || got.MaxY < c.want.MaxY ||
			c.want.MinX-got.MinX > c.margin || c.want.MinY-got.MinY > c.margin || got.MaxX-c.want.MaxX > c.margin || got.MaxY-c.want.MaxY > c.margin {
			t.Errorf("%s: %v, not %v", c.table, got, c.want)
		}
	}
	if got := extent("nothing", 4326); got != nil {
		t.Errorf("nothing is at %v", got)
	}
	// The index still has the deleted rows. This shows that the extent was read from the index, not from the rows.
	d.run("DELETE FROM whole WHERE id > 10")
	if got := extent("whole", 4326); got == nil || got.MaxX < 40 {
		t.Errorf("the index was not used: %v", got)
	}
	description, err := s.(registry.Describer).Describe(t.Context(), &model.Layer{ID: "whole", Table: "whole", GeometryColumn: "geom", SRID: 4326})
	if err != nil || description.Bits["small"] != 32 || description.Bits["id"] != 32 || description.Bits["wide"] != 0 || description.Bits["huge"] != 64 ||
		!slices.Equal(description.TextLists, []string{"tags"}) {
		t.Errorf("%+v, %v", description, err)
	}
}
