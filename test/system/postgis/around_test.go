//go:build system

package postgis

import (
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/test/lib/filters"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

// Features beyond the antimeridian are where they are on the earth, with and without an index, as geometry and as geography.
func TestAroundTheEarth(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "around", filteredTable("places", 4326, filters.Pacific())+`
CREATE TABLE indexed AS SELECT * FROM places; ALTER TABLE indexed ADD PRIMARY KEY (id); CREATE INDEX ON indexed USING gist (geom);
CREATE TABLE round (LIKE places); ALTER TABLE round ALTER geom TYPE geography(Geometry, 4326), ADD PRIMARY KEY (id); INSERT INTO round SELECT * FROM places;
CREATE TABLE metres AS SELECT id, name, "the count", share, open, date, seen, ST_SetSRID(ST_Scale(ST_Transform(ST_SetSRID(ST_Scale(geom, 0.125, 1), 4326), 3857), 8, 1), 3857) AS geom FROM places;
ALTER TABLE metres ADD PRIMARY KEY (id);
CREATE TABLE nad83 AS SELECT * FROM places; ALTER TABLE nad83 ALTER geom TYPE geometry(Geometry, 4269) USING ST_SetSRID(geom, 4269), ADD PRIMARY KEY (id);
CREATE TABLE tokyo AS SELECT * FROM places; ALTER TABLE tokyo ALTER geom TYPE geometry(Geometry, 4301) USING ST_SetSRID(geom, 4301), ADD PRIMARY KEY (id);
CREATE INDEX ON tokyo USING gist (geom)`)
	source := d.open()
	for table, srid := range map[string]int{"places": 4326, "indexed": 4326, "round": 4326, "metres": geo.WebMercator, "nad83": 4269, "tokyo": 4301} {
		layer := filters.Layer()
		layer.Table = table
		layer.SRID = srid
		filters.CheckAround(t, table, source, layer)
		extent, err := source.(registry.Bounded).Extent(t.Context(), layer)
		if err != nil || extent == nil {
			t.Errorf("%s: extent %v, %v", table, extent, err)
		}
	}
}

// In New Zealand's system, too, areas across the antimeridian stay in one piece, and the Chatham Islands are where they are.
func TestSystemsThatCrossTheAntimeridian(t *testing.T) {
	const zealand = 2193
	d := newDatabase(t, postgres.ForTest(t), "zealand", filteredTable("places", 4326, filters.Zealand(t, zealand))+`
ALTER TABLE places ALTER geom TYPE geometry(Geometry, 2193) USING ST_SetSRID(geom, 2193);
CREATE TABLE indexed AS SELECT * FROM places; ALTER TABLE indexed ADD PRIMARY KEY (id); CREATE INDEX ON indexed USING gist (geom)`)
	source := d.open()
	for _, table := range []string{"places", "indexed"} {
		layer := filters.Layer()
		layer.Table = table
		layer.SRID = zealand
		filters.CheckZealand(t, table, source, layer, [2]float64{178, 182})
	}
}

func TestPacificTablesHaveANarrowExtent(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "narrow", filteredTable("places", 4326, filters.Fiji())+`
CREATE TABLE indexed AS SELECT * FROM places; CREATE INDEX ON indexed USING gist (geom);
CREATE TABLE round (LIKE places); ALTER TABLE round ALTER geom TYPE geography(Geometry, 4326); INSERT INTO round SELECT * FROM places;
CREATE TABLE grid AS SELECT * FROM places; ALTER TABLE grid ALTER geom TYPE geometry(Geometry, 3832) USING ST_Transform(geom, 3832);
CREATE TABLE indexed_grid AS SELECT * FROM grid; CREATE INDEX ON indexed_grid USING gist (geom);
CREATE TABLE late AS SELECT places.* FROM places, generate_series(1, 500);
INSERT INTO late (id, geom) VALUES (4, 'SRID=4326;LINESTRING(-100 0,100 0)')`)
	source := d.open()
	for table, want := range map[string]struct {
		srid       int
		west, east float64
	}{
		"places": {4326, 177, -178}, "indexed": {4326, 177, -178}, "round": {4326, 177, -178}, "grid": {3832, 177, -178},
		"indexed_grid": {3832, 176.95, -177.95}, // the box of an index is converted with a margin
		"late":         {4326, -180, 180},       // only its last row passes Greenwich
	} {
		layer := filters.Layer()
		layer.Table = table
		layer.SRID = want.srid
		layer.IDColumn = "id"
		filters.CheckExtent(t, table, source, layer, want.west, want.east)
	}
}
