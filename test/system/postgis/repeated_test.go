//go:build system

package postgis

import (
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

func TestPagingWithRepeatedIDsLosesNoRow(t *testing.T) {
	source := newDatabase(t, postgres.ForTest(t), "repeated", `
CREATE TABLE ways AS SELECT nullif(i / 30, 5) AS osm_id, i % 2 AS kind, to_json(i / 4) AS tags,
  ST_SetSRID(ST_Point(i % 4, 0), 4326)::geometry(Point, 4326) AS geom FROM generate_series(1, 3000) i ORDER BY md5(i::text);
CREATE VIEW spheres AS SELECT osm_id, kind, tags, geom::geography AS geom FROM ways`).open()
	for _, table := range []string{"ways", "spheres"} {
		layer := &model.Layer{ID: "ways", Table: table, IDColumn: "osm_id", GeometryColumn: "geom", GeometryType: "Point", SRID: 4326}
		for _, order := range [][]geo.Sort{nil, {{Property: "kind", Descending: true}}} {
			seen := map[string]bool{}
			for offset := 0; offset < 3000; offset += 100 {
				features, _ := ask(t, source, layer, geo.Query{Limit: 100, Offset: offset, Sort: order})
				for _, feature := range features {
					seen[feature] = true
				}
			}
			if len(seen) != 3000 {
				t.Errorf("%s sorted by %v: %d of 3,000 rows", table, order, len(seen))
			}
		}
	}
}
