//go:build system && slow

package ogc

import (
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/postgis"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

// worldTables creates tables with the features of geoJSONWorld.
const worldTables = `CREATE EXTENSION postgis;
CREATE TABLE towns AS SELECT (f->>'id')::integer AS id, ST_GeomFromGeoJSON(f->>'geometry')::geometry(Point, 4326) AS geom, p.*
  FROM json_array_elements('%s'::json->'features') f,
  json_to_record(f->'properties') p(name text, mark text, size bigint, share double precision, port boolean, founded date, uid uuid, extra json);
CREATE TABLE places AS SELECT (f->>'id')::integer AS id, ST_GeomFromGeoJSON(f->>'geometry')::geometry(Geometry, 4326) AS geom, p.*
  FROM json_array_elements('%s'::json->'features') f, json_to_record(f->'properties') p(kind text, seen timestamptz);
ALTER TABLE towns ADD PRIMARY KEY (id); ALTER TABLE places ADD PRIMARY KEY (id);
CREATE INDEX ON towns USING gist (geom); CREATE INDEX ON places USING gist (geom); ANALYZE towns; ANALYZE places`

// The abstract test suite passes with a real PostGIS as data source.
func TestAbstractTestSuiteOnPostGIS(t *testing.T) {
	server := postgres.ForTest(t)
	text := strings.NewReplacer("'", "''")
	if err := server.Run(t.Context(), "postgres", fmt.Sprintf(worldTables, text.Replace(towns(100, "a")), text.Replace(places))); err != nil {
		t.Fatal(err)
	}
	onPostGIS := func(b *bench) world {
		driver, err := postgis.New(postgis.Config{Logger: b.logger})
		if err != nil {
			b.t.Fatal(err)
		}
		b.drivers["PostgreSQL"] = driver
		b.t.Cleanup(func() { b.registry.Swap("production", nil) }) // closes the connections
		connection := server.URL(postgres.Admin, postgres.AdminPassword, "postgres")
		return world{geometry: "geom", sources: [2]model.DataSource{
			{ID: "towns", Type: "PostgreSQL", ConnectionString: connection}, {ID: "places", Type: "PostgreSQL", ConnectionString: connection},
		}}
	}
	runAbstractTests(t, onPostGIS)
	t.Run("QGIS", func(t *testing.T) { replayQGIS(newSuite(t, onPostGIS)) })
}
