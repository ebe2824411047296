//go:build system

package postgis

import (
	"fmt"
	"math"
	"os/exec"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/paulmach/orb"
	"github.com/paulmach/orb/encoding/wkb"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
	"github.com/honua-io/honua-gitops/test/lib/tiles"
)

func tileAt(at orb.Point, zoom int) geo.Tile {
	column := math.Ldexp(at[0]/360+0.5, zoom)
	row := math.Ldexp(0.5-math.Asinh(math.Tan(at[1]*math.Pi/180))/2/math.Pi, zoom)
	return geo.Tile{Matrix: zoom, Row: int(row), Column: int(column), Name: "map", Limit: geo.TileFeatures}
}

func featuresIn(t *testing.T, source registry.Source, layer *model.Layer, tile geo.Tile) []tiles.Feature {
	t.Helper()
	drawn, err := source.(registry.Tiler).Tile(t.Context(), layer, tile)
	if err != nil {
		t.Fatalf("%s at zoom %d: %v", layer.Table, tile.Matrix, err)
	}
	return tiles.Decode(t, drawn).Features
}

func shapesOf(table string, srid int) *model.Layer {
	return &model.Layer{ID: table, Table: table, IDColumn: "id", GeometryColumn: "geom", GeometryType: "Geometry", SRID: srid}
}

func (d *database) admin() string {
	return fmt.Sprintf("host=127.0.0.1 port=%d dbname=%s user=%s password=%s",
		d.server.Port, d.name, postgres.Admin, postgres.AdminPassword)
}

// strings returns the first column of a query.
func (d *database) strings(query string, args ...any) []string {
	d.t.Helper()
	conn, err := pgx.Connect(d.t.Context(), d.admin()+" jit=off")
	if err != nil {
		d.t.Fatal(err)
	}
	defer conn.Close(d.t.Context())
	rows, _ := conn.Query(d.t.Context(), query, args...) // CollectRows returns the error
	values, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil {
		d.t.Fatal(err)
	}
	return values
}

func TestGEOSAcceptsThePolygonsOfTiles(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "valid", `SELECT setseed(0.1);
		CREATE TABLE parcels AS SELECT path[1] AS id, geom
		FROM ST_Dump(ST_VoronoiPolygons(ST_GeneratePoints(ST_MakeEnvelope(179.9, 50, 180.1, 50.1, 4326), 25000, 1)))
		WHERE random() < 0.7;
		CREATE TABLE marshes AS SELECT 1 AS id, ST_Difference(ST_MakeEnvelope(179, 50, 181, 51, 4326),
			ST_Buffer(ST_GeneratePoints(ST_MakeEnvelope(179, 50, 181, 51, 4326), 250, 1), 0.04, 3)) AS geom`)
	load := exec.CommandContext(t.Context(), "ogr2ogr", "PG:"+d.admin(), tiles.WorldMap, "countries", "-lco", "FID=id")
	if output, err := load.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
	d.run(`CREATE TABLE shifted AS SELECT id, ST_Translate(geom, 200, 0) AS geom FROM countries WHERE name = 'Norway';
		CREATE INDEX ON shifted USING gist (geom); CREATE INDEX ON parcels USING gist (geom); CREATE INDEX ON marshes USING gist (geom);
		GRANT SELECT ON countries, shifted TO ` + reader)
	source := d.open()
	for table, near := range map[string]string{
		"countries": "5, 61", "shifted": "205, 61", "parcels": "180.01, 50.05", "marshes": "179.99, 50.5",
	} {
		var at orb.Point // a vertex, so that every level has a border
		vertex := d.strings(fmt.Sprintf(`SELECT (ST_X(p)::numeric + 180) %% 360 - 180 || ' ' || ST_Y(p)
			FROM %s, ST_Point(%s, 4326) near, ST_ClosestPoint(ST_Points(geom), near) p
			WHERE geom && ST_Expand(near, 0.01) ORDER BY p <-> near LIMIT 1`, table, near))
		if _, err := fmt.Sscan(vertex[0], &at[0], &at[1]); err != nil {
			t.Fatal(err)
		}
		var names []string
		var shapes [][]byte
		for zoom := range geo.TileMatrices {
			features := featuresIn(t, source, shapesOf(table, geo.WGS84), tileAt(at, zoom))
			if len(features) == 0 {
				t.Errorf("%s has no features at zoom %d", table, zoom)
			}
			for _, f := range features {
				names = append(names, fmt.Sprintf("%s %d at zoom %d: ", table, f.ID, zoom))
				shapes = append(shapes, wkb.MustMarshal(tiles.Polygons(f.Rings())))
			}
		}
		for _, reason := range d.strings(`SELECT name || ST_IsValidReason(g)
			FROM unnest($1::text[], $2::bytea[]) u(name, raw), ST_GeomFromWKB(raw) g
			WHERE NOT (ST_IsValid(g) AND ST_IsPolygonCCW(g)) LIMIT 5`, names, shapes) {
			t.Error(reason)
		}
	}
	d.expectAreasOfCountries(featuresIn(t, source, shapesOf("countries", geo.WGS84), geo.Tile{}))
}

// expectAreasOfCountries allows one unit along the perimeter, and the pixel that an isolated island gets.
func (d *database) expectAreasOfCountries(world []tiles.Feature) {
	d.t.Helper()
	var ids []uint64
	var shapes [][]byte
	for _, f := range world {
		ids = append(ids, f.ID)
		shapes = append(shapes, wkb.MustMarshal(tiles.Polygons(f.Rings())))
	}
	for _, name := range d.strings(`SELECT name FROM (SELECT * FROM countries WHERE name <> 'Antarctica' OFFSET 0) c
		LEFT JOIN unnest($1::int[], $2::bytea[]) u(id, raw) USING (id),
			ST_Scale(ST_Transform(geom, 3857), 4096 / 40075016.7, 4096 / 40075016.7) g,
			ST_ClipByBox2D(ST_GeomFromWKB(raw), ST_MakeEnvelope(0, 0, 4096, 4096)) drawn
		WHERE raw IS NULL OR abs(ST_Area(drawn) - ST_Area(g)) > ST_Perimeter(g) + 64 * ST_NumGeometries(g)`, ids, shapes) {
		d.t.Errorf("%s is missing or has another area", name)
	}
}
