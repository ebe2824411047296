//go:build system && slow

package postgis

import (
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
	"github.com/honua-io/honua-gitops/test/lib/tiles"
)

func TestDenseTilesShowTheWholeTown(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "dense", "SELECT")
	for _, town := range tiles.Towns(tiles.TownSize()) {
		for _, statement := range town.SQL() {
			d.run(statement)
		}
		layer := &model.Layer{ID: town.Name, Table: town.Name, GeometryColumn: "geom", GeometryType: town.GeometryType, SRID: 4326}
		if town.Name == "buildings" {
			d.run("ALTER TABLE buildings ALTER geom TYPE geometry(MultiPolygon, 25832) USING ST_Multi(ST_Transform(geom, 25832)); ANALYZE buildings")
			layer.GeometryType = "MultiPolygon"
			layer.SRID = 25832
		}
		source := d.open().(registry.Tiler)
		tiles.CheckTown(t, town, func(zoom, row, column int) []byte {
			drawn, err := source.Tile(t.Context(), layer, geo.Tile{Matrix: zoom, Row: row, Column: column, Name: town.Name, Limit: geo.TileFeatures})
			if err != nil {
				t.Fatal(err)
			}
			return drawn
		})
	}
}
