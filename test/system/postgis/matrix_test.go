//go:build system && slow

package postgis

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/postgres"
	"github.com/honua-io/honua-gitops/test/lib/tiles"
)

// placesSchema has the same 12 rows in four kinds of relation. Each child of the inherited table repeats the ids of the other.
const placesSchema = `
CREATE TABLE plain (code text PRIMARY KEY, n int, name text, status text, geom %[1]s.geometry(Point, 25832));
INSERT INTO plain SELECT 'Straße-' || i, i, (ARRAY['München', 'Köln', 'Öhringen'])[i %% 3 + 1], (ARRAY['frei', 'nicht öffentlich'])[i / 7 + 1],
  %[1]s.ST_SetSRID(%[1]s.ST_Point(500000 + i * 100, 5500000), 25832) FROM generate_series(1, 12) i;
CREATE INDEX ON plain USING gist (geom);
CREATE VIEW viewed AS TABLE plain;
CREATE TABLE parted (LIKE plain INCLUDING ALL) PARTITION BY HASH (code);
CREATE TABLE part0 PARTITION OF parted FOR VALUES WITH (MODULUS 2, REMAINDER 0);
CREATE TABLE part1 PARTITION OF parted FOR VALUES WITH (MODULUS 2, REMAINDER 1);
INSERT INTO parted TABLE plain;
CREATE TABLE inherited (LIKE plain INCLUDING ALL);
CREATE TABLE child0 () INHERITS (inherited);
CREATE TABLE child1 () INHERITS (inherited);
INSERT INTO child0 SELECT * FROM plain WHERE n %% 2 = 1;
INSERT INTO child1 SELECT 'Straße-' || n - 1, n, name, status, geom FROM plain WHERE n %% 2 = 0;
GRANT SELECT ON ALL TABLES IN SCHEMA public TO ` + reader + `;
ANALYZE`

const placesFilter = "status <> 'nicht öffentlich'"

var placesTables = []string{"plain", "parted", "inherited", "viewed"}

func TestValidLayerServesEveryRouteAndHidesWhatPsqlHides(t *testing.T) {
	t.Parallel()
	server := postgres.ForTest(t)
	newDatabase(t, server, "roles", "SELECT")
	for _, encoding := range []string{"UTF8", "LATIN1", "WIN1252", "SQL_ASCII"} {
		for _, schema := range []string{"public", "extensions"} {
			d := &database{t: t, server: server, name: strings.ToLower(encoding) + "_" + schema}
			create := fmt.Sprintf("CREATE DATABASE %s ENCODING '%s' TEMPLATE template0 LOCALE 'C'", d.name, encoding)
			if err := server.Run(t.Context(), "postgres", create); err != nil {
				t.Fatal(err)
			}
			d.psql(fmt.Sprintf("CREATE SCHEMA IF NOT EXISTS %[1]s; CREATE EXTENSION postgis SCHEMA %[1]s;"+placesSchema, schema))
			if schema != "public" {
				if _, problems := serve(t, d.connection()).build(placesLayers()...); !strings.Contains(fmt.Sprint(problems), `GRANT USAGE ON SCHEMA "extensions"`) {
					t.Errorf("%s without the grant: %v", d.name, problems)
				}
				d.run("GRANT USAGE ON SCHEMA extensions TO " + reader)
			}
			for _, way := range []string{"directly", "pooled"} {
				t.Run(d.name+"/"+way, func(t *testing.T) {
					connection := d.connection()
					if way == "pooled" {
						connection = startPooler(t, d, "transaction", "")
					}
					s := serve(t, connection)
					s.publish(placesLayers()...)
					for _, table := range placesTables {
						checkRoutes(t, s, table)
						checkRows(t, s, d, table)
					}
				})
			}
		}
	}
}

func placesLayers() (layers []string) {
	for _, table := range placesTables {
		layers = append(layers, homesLayer(table, table, `"idColumn": "code"`, fmt.Sprintf(`"filter": %q`, placesFilter),
			`"properties": [{"name": "code", "type": "string"}, {"name": "n", "type": "integer"}, {"name": "name", "type": "string"}]`))
	}
	return layers
}

// checkRoutes requests each path of a collection that the API's definition has.
func checkRoutes(t *testing.T, s *serving, table string) {
	t.Helper()
	var definition struct{ Paths map[string]any }
	if err := json.Unmarshal(s.get("/ogc/api?f=json", http.StatusOK), &definition); err != nil {
		t.Fatal(err)
	}
	fill := strings.NewReplacer("{collectionId}", table, "{featureId}", url.PathEscape("Straße-1"),
		"{tileMatrix}", "8", "{tileRow}", "87", "{tileCol}", "134")
	routes := 0
	for path := range definition.Paths {
		if strings.Contains(path, "{collectionId}") {
			s.get("/ogc"+fill.Replace(path), http.StatusOK)
			routes++
		}
	}
	if routes < 10 {
		t.Errorf("only %d routes", routes)
	}
	items := "/ogc/collections/" + table + "/items"
	if body := string(s.get(items+"?f=csv", http.StatusOK)); !strings.Contains(body, "München") || strings.Contains(body, "Straße-7") {
		t.Errorf("%s as CSV: %s", table, body)
	}
	s.get(items+"/"+url.PathEscape("Straße-7"), http.StatusNotFound)
	s.get(items+"/"+url.PathEscape("東京"), http.StatusNotFound)
}

// checkRows compares the rows of pages and of a tile with those that psql selects.
func checkRows(t *testing.T, s *serving, d *database, table string) {
	t.Helper()
	psql := func(condition string) []string {
		rows := strings.Fields(d.psql("SELECT n || name FROM " + table + " WHERE " + placesFilter + " AND " + condition))
		slices.Sort(rows)
		return rows
	}
	filter := func(cql string) string { return "filter=" + url.QueryEscape(cql) }
	for query, condition := range map[string]string{
		"":                           "true",
		"sortby=-name":               "true",
		"bbox=8,49,10,51":            "true",
		"name=K%C3%B6ln":             "name = 'Köln'",
		"crs=" + mercatorURI:         "true",
		filter("name = '東京'"):        "false",
		filter("name <> '東京'"):       "true",
		filter("name LIKE '東%'"):     "false",
		filter("name NOT LIKE '東%'"): "true",
		filter("name LIKE 'Mü%'"):    "name = 'München'",
		filter("CASEI(name) = CASEI('öHRINGEN')"):   "name = 'Öhringen'",
		filter("CASEI(name) <> CASEI('KÖLN')"):      "name <> 'Köln'",
		filter("CASEI(name) LIKE CASEI('kÖ%')"):     "name = 'Köln'",
		filter("S_INTERSECTS(geom, BBOX(0,0,9,9))"): "false",
	} {
		got := s.pages("/ogc/collections/" + table + "/items?limit=1&" + query)
		if want := psql(condition); !slices.Equal(got, want) {
			t.Errorf("%s?%s has %q, psql %q", table, query, got, want)
		}
	}
	var drawn []string
	for _, f := range tiles.Decode(t, s.get("/ogc/collections/"+table+"/tiles/WebMercatorQuad/8/87/134", http.StatusOK)).Features {
		drawn = append(drawn, fmt.Sprint(f.Tags["n"])+fmt.Sprint(f.Tags["name"]))
	}
	slices.Sort(drawn)
	if want := psql("true"); len(want) != 6 || !slices.Equal(drawn, want) {
		t.Errorf("the tile of %s has %q, psql %q", table, drawn, want)
	}
}
