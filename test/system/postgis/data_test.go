//go:build system

package postgis

import (
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/test/lib/filters"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
	"github.com/honua-io/honua-gitops/test/lib/tiles"
)

// people has tables as people make them.
const people = `
CREATE TABLE parcels (id int PRIMARY KEY, nr numeric(20,0), area numeric(18,2), geom geometry(Point,4326));
INSERT INTO parcels VALUES (1,12345678901234567890,1234567890123456.78,'SRID=4326;POINT(1 1)'),(2,12345678901234567891,1234567890123456.79,'SRID=4326;POINT(2 2)');
CREATE TABLE depots (id int PRIMARY KEY, geom geometry(Point,4326));
INSERT INTO depots VALUES (1,'SRID=4326;POINT(1113194 6446275)'),(2,'SRID=4326;POINT(1113195 6446276)');
CREATE TABLE mostly (id int PRIMARY KEY, geom geometry(Point,4326));
INSERT INTO mostly VALUES (1,'SRID=4326;POINT(10 50)'),(2,'SRID=4326;POINT(11 50)'),(3,'SRID=4326;POINT(1113195 6446276)');
CREATE TABLE mixed (id int PRIMARY KEY, geom geometry);
INSERT INTO mixed VALUES (1,'SRID=4326;POINT(1 1)'),(2,'SRID=3857;POINT(1113194.9079 6446275.841)'),(3,'POINT(9 9)'),(4,'SRID=4326;POINT(2 1)');
CREATE TABLE zone (id int PRIMARY KEY, geom geometry(Point,4258)); INSERT INTO zone VALUES (1,'SRID=4258;POINT(691607 5334760)');
CREATE TABLE swapped (id int PRIMARY KEY, geom geometry(Point,25832)); INSERT INTO swapped VALUES (1,'SRID=25832;POINT(9 48)'),(2,'SRID=25832;POINT(10 49)');
CREATE TABLE near (id int PRIMARY KEY, geom geometry(Point,25832)); INSERT INTO near VALUES (1,'SRID=25832;POINT(9 48)'),(2,'SRID=25832;POINT(691607 5334760)');
CREATE TABLE measured (id int PRIMARY KEY, geom geometry(Point,4326), level float8, taken timestamptz);
INSERT INTO measured VALUES (1,'SRID=4326;POINT(1 1)',1.5,'2020-01-01T12:00:00Z'),(2,'SRID=4326;POINT(90 1)','NaN','infinity');
CREATE MATERIALIZED VIEW stations AS SELECT id, geom FROM parcels; CREATE UNIQUE INDEX ON stations (id);
CREATE MATERIALIZED VIEW unfilled AS SELECT id, geom FROM parcels WITH NO DATA;
CREATE TABLE plain (id int PRIMARY KEY, geom geometry(Point)); INSERT INTO plain SELECT i, ST_MakePoint(i, i) FROM generate_series(1, 60) i; CREATE INDEX ON plain USING gist (geom);
CREATE VIEW computed AS SELECT id, ST_GeomFromText('POINT(' || id || ' ' || id || ')') AS geom FROM plain;
CREATE TABLE metres (id int PRIMARY KEY, geom geometry); INSERT INTO metres SELECT id, ST_SetSRID(ST_Transform(ST_SetSRID(geom, 4326), 25832), 0) FROM plain WHERE id BETWEEN 1 AND 20;
CREATE TABLE late (id int PRIMARY KEY, geom geometry); INSERT INTO late SELECT i, ST_MakePoint(1, 1) FROM generate_series(1, 1100) i; INSERT INTO late VALUES (2000, 'SRID=3857;POINT(1113194.9079 6446275.841)');
CREATE TABLE nameless (id int PRIMARY KEY, geom geometry(Point,4326), name text);
CREATE TABLE staff (id int PRIMARY KEY, geom geometry(Point,4326), name text, salary int); INSERT INTO staff VALUES (1,'SRID=4326;POINT(1 1)','x',77001);`

func pointLayer(table string, properties ...model.Property) *model.Layer {
	return &model.Layer{ID: table, Table: table, IDColumn: "id", GeometryColumn: "geom", GeometryType: "Point", SRID: 4326, Properties: properties}
}

// keyed is a layer whose ids are those of the primary key.
func keyed(table string) *model.Layer {
	layer := pointLayer(table)
	layer.IDColumn = ""
	return layer
}

func TestTablesAsPeopleMakeThem(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "people", people)
	d.run("REVOKE SELECT ON staff FROM " + reader + "; GRANT SELECT (id, geom, name) ON staff TO " + reader +
		"; REVOKE SELECT ON nameless FROM " + reader + "; GRANT SELECT (geom, name) ON nameless TO " + reader)
	source := d.open()
	findings := func(layer *model.Layer) (errors, warnings string) {
		t.Helper()
		all, err := source.Check(t.Context(), layer)
		if err != nil {
			t.Fatalf("%s: %v", layer.Table, err)
		}
		for _, f := range all {
			if f.Warning {
				warnings += f.Message + "\n"
			} else {
				errors += f.Message + "\n"
			}
		}
		return errors, warnings
	}
	other := func(table string, srid int) *model.Layer {
		layer := pointLayer(table)
		layer.SRID = srid
		return layer
	}
	for _, test := range []struct {
		layer            *model.Layer
		mistake, warning string // empty: none
	}{
		{pointLayer("parcels"), "", ""},
		{pointLayer("depots"), "found position [1.113194e+06, 6.446275e+06] in row 1; expected longitude and latitude", ""},
		{other("zone", 4258), "found position [691607, 5.33476e+06] in row 1; expected longitude and latitude", ""},
		{other("swapped", 25832), "", "found position [9, 48] in row 1, and only such positions; EPSG:25832 has metres or feet"},
		{other("near", 25832), "", ""},
		{pointLayer("mostly"), "", "in row 3; expected longitude and latitude (1 of 3 features"},
		{pointLayer("mixed"), "", "found 0; expected 4326, as in 2 of 4 rows that were read; the first other one is 3"},
		{pointLayer("stations"), "", ""},
		{pointLayer("unfilled"), `materialized view "unfilled" has not been populated`, `column "id" has no unique index`},
		{pointLayer("plain"), "", `column "geom" names no CRS; the layer's is taken, 4326`},
		{other("metres", 25832), "", `column "geom" names no CRS; the layer's is taken, 25832`},
		{pointLayer("metres"), "expected longitude and latitude (20 of 20 features", `names no CRS`},
		{keyed("nameless"), `the user may not read column "id"; expected GRANT SELECT ("id")`, ""},
		{pointLayer("staff"), "", ""},
		{pointLayer("staff", model.Property{Name: "name", Type: "string"}), "", ""},
		{pointLayer("staff", model.Property{Name: "salary", Type: "integer"}), `the user may not read column "salary"; expected GRANT SELECT`, ""},
	} {
		mistake, warning := findings(test.layer)
		if !strings.Contains(mistake, test.mistake) || (mistake != "") != (test.mistake != "") || !strings.Contains(warning, test.warning) || (warning != "") != (test.warning != "") {
			t.Errorf("%s: %s\nwarnings: %s", test.layer.Table, mistake, warning)
		}
	}

	// Numbers with 20 digits are not rounded.
	for text, want := range map[string]string{"nr=12345678901234567891": "[2]", "nr>12345678901234567890": "[2]", "area=1234567890123456.78": "[1]", "nr=12345678901234567892": "[]"} {
		where, err := cql.ParseText(text, cql.Schema{Properties: []model.Property{{Name: "nr", Type: "integer"}, {Name: "area", Type: "number"}}})
		if err != nil {
			t.Fatal(err)
		}
		features, _ := ask(t, source, pointLayer("parcels"), geo.Query{Where: where})
		if got := fmt.Sprint(idsOf(t, features)); got != want {
			t.Errorf("%s: %s, not %s", text, got, want)
		}
	}

	// Rows of another system are converted from their own, and those without one have no geometry.
	for _, q := range []geo.Query{{}, {BBox: &geo.BBox{MinX: -180, MinY: -90, MaxX: 180, MaxY: 90}}} {
		features, _ := ask(t, source, pointLayer("mixed"), q)
		all := strings.Join(features, "\n")
		if !strings.Contains(all, `"id":2,"geometry":{"type":"Point","coordinates":[10,50`) && !strings.Contains(all, `"id":2,"geometry":{"type":"Point","coordinates":[9.99999`) {
			t.Errorf("%+v: %s", q, all)
		}
		if strings.Contains(all, "[9,9]") {
			t.Errorf("a row without a system is shown somewhere: %s", all)
		}
	}
	if tile, err := source.(registry.Tiler).Tile(t.Context(), pointLayer("mixed"), geo.Tile{Name: "mixed", Limit: 10}); err != nil || len(tile) == 0 {
		t.Errorf("%d bytes, %v", len(tile), err)
	}

	t.Run("no system", func(t *testing.T) { checkRowsWithoutSystem(t, d, source) })

	// Tiles have the same values as features.
	tile, err := source.(registry.Tiler).Tile(t.Context(), pointLayer("measured"), geo.Tile{Name: "measured", Limit: 10})
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range tiles.Decode(t, tile).Features {
		if want := map[uint64]string{1: "map[id:1 level:1.5 taken:2020-01-01T12:00:00Z]", 2: "map[id:2]"}[f.ID]; fmt.Sprint(f.Tags) != want {
			t.Errorf("%d: %v, not %s", f.ID, f.Tags, want)
		}
	}

	// Columns that the user may not read are not there.
	if features, _ := ask(t, source, pointLayer("staff"), geo.Query{}); len(features) != 1 || strings.Contains(features[0], "7700") || !strings.Contains(features[0], `"name":"x"`) {
		t.Errorf("%v", features)
	}
	if _, page := ask(t, source, pointLayer("stations"), geo.Query{Limit: 1}); !page.Keyed {
		t.Error("the pages of a materialized view with a unique index go by offsets")
	}
}

// Rows without a reference system are in the layer's, unless some have one.
func checkRowsWithoutSystem(t *testing.T, d *database, source registry.Source) {
	inMetres := pointLayer("metres")
	inMetres.SRID = 25832
	for _, test := range []struct {
		layer *model.Layer
		want  string
	}{{pointLayer("plain"), "[4 5 6]"}, {pointLayer("computed"), "[4 5 6]"}, {inMetres, "[4 5 6]"}, {pointLayer("late"), "[]"}} {
		for _, q := range []geo.Query{
			{BBox: &geo.BBox{MinX: 3.5, MinY: 3.5, MaxX: 6.5, MaxY: 6.5}}, {BBox: &geo.BBox{MinX: 389617, MinY: 389617, MaxX: 723577, MaxY: 723577, SRID: 3857}},
			{Where: filters.Parsed(t, "S_INTERSECTS(geom,POLYGON((3.5 3.5,6.5 3.5,6.5 6.5,3.5 6.5,3.5 3.5)))")},
		} {
			for _, srid := range []int{0, 3857} {
				q.CRS.SRID = srid
				features, _ := ask(t, source, test.layer, q)
				if got := fmt.Sprint(idsOf(t, features)); got != test.want || strings.Contains(strings.Join(features, ""), `"geometry":null`) {
					t.Errorf("%s, %+v: %s, not %s: %s", test.layer.Table, q, got, test.want, features)
				}
			}
		}
		if tile, err := source.(registry.Tiler).Tile(t.Context(), test.layer, geo.Tile{Name: "all", Limit: 100}); err != nil || len(tiles.Decode(t, tile).Features) == 0 {
			t.Errorf("%s: %v", test.layer.Table, err)
		}
	}
	one, err := source.Get(t.Context(), pointLayer("late"), "2000", geo.CRS{})
	if err != nil || (!strings.Contains(string(one), `"coordinates":[10,50`) && !strings.Contains(string(one), `"coordinates":[9.99999`)) {
		t.Errorf("a row of another system: %s, %v", one, err)
	}
	extent, err := source.(registry.Bounded).Extent(t.Context(), pointLayer("plain"))
	if err != nil || extent == nil || extent.MinX > 1 || extent.MaxX < 60 {
		t.Errorf("%+v, %v", extent, err)
	}
}

// A database in SQL_ASCII has texts in any encoding. A warning names the first one that is not in UTF-8.
func TestTextInAnotherEncoding(t *testing.T) {
	server := postgres.ForTest(t)
	if err := server.Run(t.Context(), "postgres", "CREATE DATABASE ascii ENCODING 'SQL_ASCII' TEMPLATE template0 LC_COLLATE 'C' LC_CTYPE 'C'"); err != nil {
		t.Fatal(err)
	}
	if err := server.Run(t.Context(), "ascii", `CREATE EXTENSION postgis; CREATE TABLE towns (id int PRIMARY KEY, geom geometry(Point,4326), name text);
		INSERT INTO towns VALUES (1, 'SRID=4326;POINT(8 47)', 'Bern'), (2, 'SRID=4326;POINT(8.5 47.4)', E'Z\xfcrich')`); err != nil {
		t.Fatal(err)
	}
	source, err := openSource(t, server.Net(postgres.Admin, postgres.AdminPassword, "ascii"))
	if err != nil {
		t.Fatal(err)
	}
	findings, err := source.Check(t.Context(), pointLayer("towns"))
	if err != nil || len(findings) != 1 || !findings[0].Warning || !strings.Contains(findings[0].Message, `property "name" has values that are not shown as they are stored, first in feature 2: it is not in UTF-8`) {
		t.Errorf("%+v, %v", findings, err)
	}
}
