//go:build system

package postgis

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
	"github.com/honua-io/honua-gitops/test/lib/tiles"
)

func layerOfPoints(table string, srid int) *model.Layer {
	return &model.Layer{ID: table, Table: table, IDColumn: "id", GeometryColumn: "geom", GeometryType: "Point", SRID: srid}
}

func TestCurvesAndSolidsAreDrawnAndSearched(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, postgres.ForTest(t), "curves", "ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO "+reader)
	var layers, names []string
	for _, shape := range []struct{ column, layer, text string }{
		{"CircularString", "LineString", "CIRCULARSTRING(9 50, 9.1 50.1, 9.2 50)"},
		{"CurvePolygon", "Polygon", "CURVEPOLYGON(CIRCULARSTRING(9 50, 9.2 50, 9 50))"},
		{"MultiSurface", "MultiPolygon", "MULTISURFACE(CURVEPOLYGON(CIRCULARSTRING(9 50, 9.2 50, 9 50)))"},
		{"PolyhedralSurfaceZ", "MultiPolygon", "POLYHEDRALSURFACE Z(((9 50 0, 9 50.2 0, 9.2 50 0, 9 50 0)), ((9 50 0, 9 50 5, 9.2 50 0, 9 50 0)))"},
		{"TinZ", "MultiPolygon", "TIN Z(((9 50 0, 9 50.2 0, 9.2 50 0, 9 50 0)))"},
		{"Geometry", "Polygon", "TRIANGLE((9 50, 9 50.2, 9.2 50, 9 50))"},
	} {
		for _, srid := range []int{4326, 4258, 25832} { // a view has no index that could rule out the antimeridian
			name := fmt.Sprintf("%s_%d", strings.ToLower(shape.column), srid)
			d.run(fmt.Sprintf("CREATE VIEW %s AS SELECT 1 AS id, ST_Transform('SRID=4326;%s'::geometry, %d)::geometry(%s, %[3]d) AS geom", name, shape.text, srid, shape.column))
			names = append(names, name)
			layers = append(layers, fmt.Sprintf(`{"id": %q, "title": "T", "datasource": "db", "table": %[1]q, "idColumn": "id", "geometryColumn": "geom",
				"geometryType": %q, "srid": %d}`, name, shape.layer, srid))
		}
	}
	s := serve(t, d.connection())
	s.publish(layers...)
	for _, name := range names {
		collection := "/ogc/collections/" + name
		for _, tile := range []string{"0/0/0", "8/86/134"} {
			if got := tiles.Decode(t, s.get(collection+"/tiles/WebMercatorQuad/"+tile, http.StatusOK)).Features; len(got) != 1 {
				t.Errorf("%s has %d features in the tile %s", name, len(got), tile)
			}
		}
		for _, query := range []string{"crs=" + mercatorURI, "bbox=9.05,50.01,9.15,50.15", "bbox=-180,-90,180,90",
			"filter=" + url.QueryEscape("S_INTERSECTS(geom, LINESTRING(9.1 49, 9.1 51))")} {
			if got := s.pages(collection + "/items?" + query); len(got) != 1 {
				t.Errorf("%s?%s has %d features", name, query, len(got))
			}
		}
	}
}

func TestAdvisedGeographyIndexIsUsed(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, postgres.ForTest(t), "geography", `
		CREATE TABLE points AS SELECT i AS id, ST_Point(9 + i % 100 / 100.0, 49 + i / 100 / 100.0)::geography(Point, 4326) AS geom FROM generate_series(1, 10000) i;
		CREATE TABLE lines AS SELECT id, ST_MakeLine(geom::geometry, ST_Translate(geom::geometry, 0.01, 0))::geography(LineString, 4326) AS geom FROM points;
		CREATE INDEX useless_points ON points USING gist (geom); CREATE INDEX useless_lines ON lines USING gist ((geom::geometry))`)
	for _, table := range []string{"points", "lines"} {
		source, err := openSource(t, d.connection()+";Connection Idle Lifetime=1") // a session reports its statistics when it ends
		if err != nil {
			t.Fatal(err)
		}
		layer := layerOfPoints(table, 4326)
		advice := func() string {
			described, err := source.(registry.Profiler).Table(t.Context(), layer)
			if err != nil {
				t.Fatal(err)
			}
			return described.CreateIndex
		}
		statement := advice()
		if statement == "" {
			t.Fatalf("%s: a useless index silences the advice", table)
		}
		d.run(fmt.Sprintf("DROP INDEX useless_%s; %s; ANALYZE", table, statement))
		if again := advice(); again != "" {
			t.Errorf("%s: the index is not recognised: %s", table, again)
		}
		if _, err := source.(registry.Tiler).Tile(t.Context(), layer, geo.Tile{Matrix: 15, Row: 11183, Column: 17247, Limit: 100}); err != nil {
			t.Fatal(err)
		}
		d.await(fmt.Sprintf("SELECT sum(idx_scan) > 0 FROM pg_stat_user_indexes WHERE relname = '%s'", table))
	}
}

// await waits until a query returns true.
func (d *database) await(query string) {
	d.t.Helper()
	harness.Eventually(d.t, harness.DeployWithin, func() error {
		if got := d.psql(query); got != "t" {
			return fmt.Errorf("%s returns %q", query, got)
		}
		return nil
	})
}

func TestCatalogIsNotTakenForMoreThanItPromises(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, postgres.ForTest(t), "promises", `
		CREATE TABLE parent (id int PRIMARY KEY, geom geometry(Point, 4326)); CREATE TABLE child () INHERITS (parent);
		CREATE TABLE secured (LIKE parent INCLUDING ALL); ALTER TABLE secured ENABLE ROW LEVEL SECURITY;
		CREATE TABLE unvalidated (id int UNIQUE NOT NULL, geom geometry(Point, 4326));
		ALTER TABLE unvalidated ADD CONSTRAINT later CHECK (id IS NOT NULL) NOT VALID;
		UPDATE pg_constraint SET contype = 'n' WHERE conname = 'later' -- as PostgreSQL 18 records NOT NULL ... NOT VALID`)
	source := d.open()
	warnings := func(table string) string {
		findings, err := source.Check(t.Context(), layerOfPoints(table, 4326))
		if err != nil {
			t.Fatal(err)
		}
		return fmt.Sprint(findings)
	}
	for table, want := range map[string]string{"parent": "may repeat", "secured": "no policy for the user", "unvalidated": "may be null"} {
		if got := warnings(table); !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %q", table, got, want)
		}
	}
	d.run("CREATE POLICY everything ON secured TO " + reader + " USING (true)")
	if got := warnings("secured"); got != "[]" {
		t.Errorf("with a policy: %s", got)
	}
	if table, err := source.(registry.Profiler).Table(t.Context(), layerOfPoints("parent", 4326)); err != nil || table.Bytes != -1 {
		t.Errorf("the parent's size passes for that of all rows: %d, %v", table.Bytes, err)
	}
	listed, err := source.(registry.TableLister).ListTables(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, table := range listed {
		if table.Partition != (table.Name == "child") {
			t.Errorf("%+v", table)
		}
	}
}

func TestNewPrimaryKeyIsNotPublished(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, postgres.ForTest(t), "keys", homesSchema+"; UPDATE homes SET phone = id || '-555'; CREATE TABLE copied (LIKE homes INCLUDING ALL)")
	s := serve(t, d.connection())
	s.publish(homesLayer("homes", "homes", listsName))
	d.run("ALTER TABLE homes DROP CONSTRAINT homes_pkey, ADD PRIMARY KEY (phone)")
	check := func(step string, want bool) {
		t.Helper()
		s.registry.Probe(t.Context(), "production")
		for _, path := range []string{"/items", "/items?f=csv"} {
			if got := strings.Contains(string(s.get("/ogc/collections/homes"+path, http.StatusOK)), "-555"); got != want {
				t.Errorf("%s: %s has phone numbers: %t", step, path, got)
			}
		}
	}
	check("after the migration", false)
	s.publish(homesLayer("homes", "homes", listsName, `"description": "New"`))
	check("after another commit", false)

	s = serve(t, d.connection())
	s.registry.SetFixedShapes(map[string]map[string]registry.FixedShape{"production": {"homes": {Table: "homes", Column: "id"}}})
	s.publish(homesLayer("homes", "homes", listsName))
	check("on a new node", false)

	d.run("ALTER TABLE homes DROP id")
	s.get("/ogc/collections/homes/items", http.StatusServiceUnavailable)
	if _, problems := s.build(homesLayer("homes", "homes", listsName)); !strings.Contains(fmt.Sprint(problems), "until you set idColumn") {
		t.Errorf("without the column: %v", problems)
	}
	s.publish(homesLayer("homes", "homes", `"properties": [{"name": "phone", "type": "string"}]`, `"idColumn": "phone"`))
	check("with idColumn", true)
}

// Plans and findings decide by this description which columns are public.
func TestTableIsDescribedAsItIsNow(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, postgres.ForTest(t), "described", "CREATE TABLE t (id int PRIMARY KEY, geom geometry(Point, 4326))")
	source := d.open()
	layer := layerOfPoints("t", 4326)
	layer.IDColumn = ""
	ask(t, source, layer, geo.Query{})
	d.run("ALTER TABLE t DROP CONSTRAINT t_pkey, ADD phone text PRIMARY KEY, ENABLE ROW LEVEL SECURITY")
	table, err := source.(registry.Profiler).Table(t.Context(), layer)
	if err != nil || table.Key.Name != "phone" || len(table.Columns) != 2 || !table.RowSecurity {
		t.Errorf("%+v, %v", table, err)
	}
}
