//go:build system

package captures

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/tiles"
)

// everyType has a column of each supported type, with ordinary, extreme and missing values, and a table for each kind of
// geometry.
const everyType = `
CREATE EXTENSION citext; CREATE EXTENSION hstore;
CREATE TYPE mood AS ENUM ('calm', 'wild'); CREATE DOMAIN percent AS integer; CREATE TYPE pair AS (a integer, b text);
CREATE TABLE types (id bigint PRIMARY KEY, small smallint, large bigint, exact numeric(12, 3), whole numeric(10, 0), single real,
  double float8, flag boolean, name text, short varchar(10), padded char(5), folded citext, mood mood, share percent, day date,
  at timestamptz, local timestamp, clock time, span interval, key uuid, address inet, doc json, packed jsonb, list text[], numbers int[],
  tags hstore, pair pair, blob bytea, geom geometry(Point, 4326));
INSERT INTO types VALUES
  (1, 1, 9007199254740993, 1.5, 12, 0.1, 1e-9, true, 'Zürich "old" <b>', 'a', 'ab', 'MiXed', 'calm', 5, '2020-02-29', '2020-01-01 10:00:00.5+02',
   '2020-01-01 10:00', '10:30', '1 day 2 hours', 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11', '192.0.2.1', '{ "a" : [1, 2] }', '{"b": null}',
   '{x,"y z"}', '{1,2}', 'k=>v', (1, 'p'), '\x00', 'SRID=4326;POINT(8.54 47.37)'),
  (2, -32768, -1, -0.001, -3, 'NaN', 'Infinity', false, E'line\nbreak', '', 'abcde', 'b', 'wild', 100, 'infinity', '1900-06-01 00:00Z',
   '2030-12-31 23:59:59', '00:00', '-1 year', NULL, NULL, '[]', '"text"', '{}', '{}', '', NULL, NULL, 'SRID=4326;POINT(-179.9 -80)');
INSERT INTO types (id) VALUES (3);
INSERT INTO types (id, small, name, day, at, geom)
  SELECT i, i % 5, 'place ' || i, date '2021-01-01' + i, timestamptz '2021-01-01Z' + i * interval '1 hour', ST_Point(8 + i / 100.0, 47, 4326)
  FROM generate_series(4, 40) i;
CREATE FUNCTION shapes(name text, type text, srid integer, wkt text) RETURNS void LANGUAGE plpgsql AS $$ BEGIN EXECUTE format($f$
  CREATE TABLE %1$I (id text PRIMARY KEY, small integer, name text, geom %2$s);
  INSERT INTO %1$I SELECT 'key-' || i, i, 'place ' || i, ST_Transform(ST_Translate(ST_GeomFromText(%4$L, 4326), i / 10.0, 0), %3$s)
  FROM generate_series(1, 9) i;
  INSERT INTO %1$I VALUES ('none', 0, 'nowhere', NULL)$f$, name, type, srid, wkt);
END $$;
SELECT shapes('heights', 'geometry(PointZ, 4326)', 4326, 'POINT Z (8 47 400)'),
  shapes('clusters', 'geometry(MultiPoint, 4326)', 4326, 'MULTIPOINT(8 47, 8.01 47.01)'),
  shapes('lines', 'geometry(LineString, 3857)', 3857, 'LINESTRING(8 47, 8.05 47.05)'),
  shapes('networks', 'geography(MultiLineString)', 4326, 'MULTILINESTRING((8 47, 8.05 47.05), (8 47.1, 8.05 47.2))'),
  shapes('parcels', 'geometry(Polygon, 25832)', 25832, 'POLYGON((8 47, 8.08 47, 8.08 47.08, 8 47.08, 8 47), (8.01 47.01, 8.01 47.02, 8.02 47.02, 8.01 47.01))'),
  shapes('islands', 'geometry(MultiPolygon, 4326)', 4326, 'MULTIPOLYGON(((8 47, 8.05 47, 8.05 47.05, 8 47)), ((8 48, 8.05 48, 8.05 48.05, 8 48)))'),
  shapes('arcs', 'geometry(CircularString, 4326)', 4326, 'CIRCULARSTRING(8 47, 8.02 47.02, 8.04 47)'),
  shapes('solids', 'geometry(TINZ, 4326)', 4326, 'TIN Z (((8 47 0, 8.05 47 0, 8 47.05 9, 8 47 0)))'),
  shapes('mixed', 'geometry', 4326, 'GEOMETRYCOLLECTION(POINT(8 47), LINESTRING(8 47, 8.05 47.05))');
INSERT INTO mixed VALUES ('gaps', 1, 'with an empty member', 'SRID=4326;GEOMETRYCOLLECTION(POINT EMPTY, POINT(8.3 47))');
CREATE TABLE keyed (id uuid PRIMARY KEY, small integer, name char(8), geom geometry(Point, 4326));
INSERT INTO keyed VALUES ('a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11', 1, 'open', 'SRID=4326;POINT(8.3 47)'),
  ('b0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11', 2, 'secret', 'SRID=4326;POINT(8.4 47)')`

func differentialLayers() map[string]string {
	const types = "table: types, geometryType: Point, srid: 4326, expectedChanges: [outliers]" // one point is in Antarctica
	const listed = "properties: [{name: small, type: integer}, {name: name, type: string}]"
	return map[string]string{
		"types": types,
		"declared": types + ", filter: 'id <> 7', properties: [{name: small, type: number}, " +
			"{name: name, type: string}, {name: day, type: datetime}, {name: key, type: uuid}, {name: clock, type: time}, {name: large, type: json}]",
		"unlisted": types + ", idColumn: id, " + listed,
		"heights":  "table: heights, geometryType: Point, srid: 4326",
		"clusters": "table: clusters, geometryType: MultiPoint, srid: 4326, properties: [{name: id, type: string}, {name: name, type: string}]",
		"lines":    "table: lines, geometryType: LineString, srid: 3857",
		"networks": "table: networks, geometryType: MultiLineString, srid: 4326",
		"parcels":  "table: parcels, geometryType: Polygon, srid: 25832",
		"islands":  "table: islands, geometryType: MultiPolygon, srid: 4326",
		"zoomed":   "table: islands, geometryType: MultiPolygon, srid: 4326, minZoom: 7, maxZoom: 9",
		"arcs":     "table: arcs, geometryType: LineString, srid: 4326",
		"solids":   "table: solids, geometryType: MultiPolygon, srid: 4326",
		"mixed":    "table: mixed, geometryType: Geometry, srid: 4326",
		"keyed":    "table: keyed, geometryType: Point, srid: 4326",
		"padded":   `table: keyed, geometryType: Point, srid: 4326, filter: "name <> 'secret  '", properties: [{name: small, type: integer}]`,
	}
}

func questions(layer string) []string {
	all := []string{
		"", "/schema", "/queryables", "/sortables", "/tiles", "/tiles/WebMercatorQuad", "/tiles/WebMercatorQuad/6/22/33",
		"/items?limit=100", "/items?limit=3&offset=2", "/items?limit=100&bbox=8.25,46,8.55,48", "/items?small=2", "/items?properties=name",
		"/items?limit=100&sortby=-small,name", "/items?crs=" + epsg + "3857", "/items?crs=" + epsg + "25832", "/items/2", "/items/key-2", "/items/99",
		"/items?unknown=1", "/items?f=html", "/items?f=csv&limit=100", "?f=html",
		"/items?limit=100&properties=name&sortby=-small&skipGeometry=true", "/items?f=csv&limit=100&properties=name&skipGeometry=true",
	}
	filters := []string{"small > 2 AND name LIKE 'place%'", "name IS NULL", "small IN (1, 3)", "S_INTERSECTS(geometry, BBOX(8.25, 46, 8.55, 48))"}
	if layer == "types" {
		all = append(all, "/items?datetime=2021-01-01T05:00:00Z/2021-01-01T09:00:00Z", "/items?flag=true", "/items?sortby=-at&limit=100")
		filters = append(filters, "day > DATE('2021-01-20')", "exact < 0", "large = 9007199254740993", "CASEI(name) = CASEI('PLACE 5')", "mood = 'wild'")
	}
	if layer == "keyed" {
		all = append(all, "/items/A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11", "/items?name=open%20%20")
		filters = append(filters, "name = 'open  '", "name > 'open '", "name <= 'open '", "name NOT IN ('open ', 'x')", "name LIKE 'open %'",
			"CASEI(name) = CASEI('OPEN ')", "id = 'A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11'")
	}
	if layer == "arcs" { // its extent, tiles and other CRSs come from the line segments
		all = slices.DeleteFunc(all, func(q string) bool { return !strings.HasPrefix(q, "/items") || strings.Contains(q, "crs=") })
	}
	for _, filter := range filters {
		all = append(all, "/items?limit=100&filter="+url.QueryEscape(filter))
	}
	return all
}

// A captured layer answers every route as the live one does, apart from what the guide to captured tables lists.
func TestCapturedLayerAnswersLikeTheLiveOne(t *testing.T) {
	t.Parallel()
	m := newTwins(t)
	m.SQL(everyType)
	m.defineAll(differentialLayers())
	m.Start()

	for layer := range differentialLayers() {
		for _, question := range questions(layer) {
			want := m.answer(live, layer, question)
			got := m.answer(production, layer, question)
			if diff := cmp.Diff(want, got, cmpopts.EquateApprox(1e-9, 1e-9), cmpopts.IgnoreMapEntries(differsByDesign)); diff != "" {
				t.Errorf("%s%s (-live +captured):\n%s", layer, question, diff)
			}
		}
	}
}

// differsByDesign names the members of documents that depend on the time, the environment or the version of the data.
func differsByDesign(key string, _ any) bool {
	return slices.Contains([]string{"links", "timeStamp", "updated", "$id"}, key)
}

// answer returns what matters of a response.
func (m *scenario) answer(environment, layer, question string) any {
	m.T.Helper()
	r, err := m.Nodes[0].Get(m.T.Context(), "/environments/"+environment+"/ogc/collections/"+layer+question)
	m.Must(err)
	kind := r.Header.Get("Content-Type")
	switch {
	case r.Code >= http.StatusInternalServerError:
		m.T.Errorf("%s%s fails in %s: %s", layer, question, environment, r.Body)
	case r.Code != http.StatusOK || strings.Contains(kind, "html"):
	case strings.Contains(kind, "json"):
		var document any
		m.Must(json.Unmarshal(r.Body, &document))
		return document
	case strings.Contains(kind, "csv"):
		return strings.Count(string(r.Body), "\n")
	default:
		var features []string
		for _, f := range tiles.Decode(m.T, r.Body).Features {
			features = append(features, strings.ReplaceAll(fmt.Sprint(f), " ", "")) // JSON values lose their spaces
		}
		return slices.Sorted(slices.Values(features))
	}
	return r.Code
}

// As in a live table, a row outside its CRS loses only its own geometry.
func TestUnconvertibleRowDoesNotFailItsCapture(t *testing.T) {
	t.Parallel()
	m := newScenario(t, harness.Options{Nodes: 1})
	m.SQL(`CREATE TABLE utm (id integer PRIMARY KEY, geom geometry(Point, 25832));
		INSERT INTO utm SELECT i, ST_Point(500000, 5600000 + i, 25832) FROM generate_series(1, 50) i;
		UPDATE utm SET geom = ST_Point(1e12, 1e12, 25832) WHERE id = 7`)
	m.Repo.Write("environments/common/layers/utm.yaml",
		"services: [{id: data, layers: [{id: utm, title: UTM, datasource: gis, table: utm, geometryColumn: geom, geometryType: Point, srid: 25832}]}]")
	m.Start()
	m.serves("utm", 50, `"geometry":null`)
	m.SQL("UPDATE utm SET geom = ST_Point(500000, 5600007, 25832) WHERE id = 7")
	m.take("utm", "Published")
	if body, _, err := items(t.Context(), m.Nodes[0], "utm"); err != nil || strings.Contains(body, `"geometry":null`) {
		t.Errorf("the repaired row has no geometry (%v)", err)
	}
}

func TestPlanThatTurnsCaptureOnWarnsOfEachDifference(t *testing.T) {
	t.Parallel()
	m := newScenario(t, harness.Options{Nodes: 1})
	m.SQL(`CREATE TABLE odd (id integer, kind text, geom geometry(Geometry, 4326));
		INSERT INTO odd VALUES (1, 'plain', 'POINT(8 47)'), (2, 'twice', 'POINT(8 47)'), (2, 'twice', 'POINT(8 48)'), (1, 'hidden', 'POINT(8 48)'),
			(NULL, 'nameless', 'POINT(8 47)'), (3, 'far', 'POINT(8 470)'), (4, 'empty', 'LINESTRING EMPTY'),
			(5, 'round', 'CIRCULARSTRING(8 47, 8.02 47.02, 8.04 47)');
		INSERT INTO odd SELECT i, 'plain', 'POINT(8 47)' FROM generate_series(10, 2000) i;
		CREATE TABLE utm (id integer PRIMARY KEY, geom geometry(Point, 25832));
		INSERT INTO utm SELECT i, ST_Point(500000, 5600000 + i, 25832) FROM generate_series(1, 50) i;
		UPDATE utm SET geom = ST_Point(1e12, 1e12, 25832) WHERE id = 7`)
	want := map[string]string{
		"twice": "some ids repeat", "nameless": "some ids are null", "far": "some geometries have no position",
		"empty": "some geometries are empty", "round": "some geometries are curves", "plain": "",
	}
	layers := map[string]string{"utm": "table: utm, geometryType: Point, srid: 25832"}
	for kind := range want {
		layers[kind] = fmt.Sprintf(`table: odd, geometryType: Geometry, srid: 4326, idColumn: id, filter: "kind = '%s'"`, kind)
	}
	want["utm"] = want["far"]
	m.defineAll(layers)
	m.liveSource(production)
	m.Start()
	m.sources(`"gis"`, `{}`)
	m.Deploy("Capture the tables")

	plan := m.CLI("deployment", "plan", "--id", m.AwaitSettled(production).GetActiveDeploymentId()).Expect(t, 0).Out
	for layer, warning := range want {
		var lines []string
		for line := range strings.Lines(plan) {
			if strings.Contains(line, `"`+layer+`"`) && strings.Contains(line, " capture") {
				lines = append(lines, line)
			}
		}
		if len(lines) != min(len(warning), 1) || !strings.Contains(strings.Join(lines, ""), warning) {
			t.Errorf("the plan warns of %s with %q, want %q:\n%s", layer, lines, warning, plan)
		}
	}
}
