package sqlite

import (
	"path/filepath"
	"testing"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/test/lib/tiles"
)

func TestCrowdedTiles(t *testing.T) {
	dir := t.TempDir()
	g := newGPKG(t, filepath.Join(dir, "crowd.gpkg"))
	g.table("places", "fid INTEGER PRIMARY KEY, geom BLOB, kind TEXT", "POINT", 4326)
	g.table("roads", "fid INTEGER PRIMARY KEY, geom BLOB, kind TEXT", "LINESTRING", 4326)
	boxes := map[int]orb.Bound{}
	for _, place := range tiles.Crowd() {
		at := orb.Point{place.Lon, place.Lat}
		boxes[place.ID] = at.Bound()
		g.run("INSERT INTO places VALUES (?, ?, ?)", place.ID, pointBlob(at), place.Kind)
		g.run("INSERT INTO roads VALUES (?, ?, ?)", place.ID, lineBlob(orb.LineString{at, {at[0] + 5e-6, at[1] + 5e-6}}), place.Kind)
	}
	g.rtree("places", boxes) // the roads have none
	if err := g.db.Close(); err != nil {
		t.Fatal(err)
	}
	source := mustOpen(t, dir, "crowd.gpkg")
	for table, kind := range map[string]string{"places": "Point", "roads": "LineString"} {
		t.Run(table, func(t *testing.T) {
			layer := &model.Layer{ID: table, Table: table, GeometryColumn: "geom", GeometryType: kind, SRID: 4326}
			tiles.CheckCrowd(t, kind, func(matrix, row, column int, kind string) []byte {
				tile := geo.Tile{Matrix: matrix, Row: row, Column: column, Name: "crowd", Limit: tiles.CrowdLimit}
				if kind != "" {
					tile.Query.Where = &cql.Filter{Root: &cql.Comparison{Property: "kind", Type: "string", Operator: cql.Equal, Value: kind}, EPSG: geo.WGS84}
				}
				drawn, err := source.(registry.Tiler).Tile(t.Context(), layer, tile)
				if err != nil {
					t.Fatal(err)
				}
				return drawn
			})
		})
	}
}
