//go:build system

package postgis

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/test/lib/condition"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

// TestRealTables uses tables like those in real databases.
func TestRealTables(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "real", "CREATE EXTENSION hstore")
	t.Run("keys", func(t *testing.T) { checkKeys(t, d) })
	t.Run("one bad row", func(t *testing.T) { checkBadRows(t, d) })
	t.Run("curves", func(t *testing.T) { checkCurves(t, d) })
	t.Run("names", func(t *testing.T) { checkNames(t, d) })
	t.Run("every column", func(t *testing.T) { checkColumns(t, d) })
	t.Run("geography", func(t *testing.T) { checkGeography(t, d) })
	t.Run("search path", func(t *testing.T) { checkSearchPath(t, d) })
}

func (d *database) make(sql string) {
	d.t.Helper()
	d.run(sql + "; GRANT SELECT ON ALL TABLES IN SCHEMA public TO " + reader)
}

func ids(t *testing.T, features []string) []string {
	t.Helper()
	var all []string
	for _, text := range features {
		var f struct{ ID json.RawMessage }
		if err := json.Unmarshal([]byte(text), &f); err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		all = append(all, strings.Trim(string(f.ID), `"`))
	}
	return all
}

// Features are sorted by the key itself, and pages continue from a feature, whatever type the key has.
func checkKeys(t *testing.T, d *database) {
	source := d.open()
	for kind, value := range map[string]string{
		"varchar(10)": "'K' || lpad(i::text, 4, '0')", "char(5)": "lpad(i::text, 5, 'x')", "text": "chr(65 + i) || '\"\\'", "uuid": "md5(i::text)::uuid",
		"numeric(12,2)": "i * 10.25", "float8": "i / 3.0", "date": "date '2020-01-01' + i", "timestamptz": "timestamptz '2020-01-01' + i * interval '1.5 hours'",
		"int2": "i - 10", "bigint": "i * 5000000000",
	} {
		table := "key_" + strings.Trim(strings.Map(func(r rune) rune {
			if (r >= 'a' && r <= 'z') || (r >= '0' && r <= '9') {
				return r
			}
			return '_'
		}, kind), "_")
		d.make(fmt.Sprintf(`CREATE TABLE public.%s (code %s PRIMARY KEY, geom geometry(Point, 4326), odd boolean);
INSERT INTO public.%s SELECT %s, ST_SetSRID(ST_Point(i, i), 4326), i %% 2 = 1 FROM generate_series(1, 23) i`, table, kind, table, value))
		layer := &model.Layer{ID: table, Table: table, GeometryColumn: "geom", GeometryType: "Point", SRID: 4326}
		if findings, err := source.Check(t.Context(), layer); err != nil || len(findings) != 0 {
			t.Errorf("%s: %v, %v", kind, findings, err)
		}
		for _, q := range []geo.Query{{Limit: 4}, {Limit: 4, Where: condition.Where(condition.Equal("odd", true))},
			{Limit: 4, BBox: &geo.BBox{MinX: 3, MinY: 3, MaxX: 17, MaxY: 17}}} {
			all := q
			all.Limit = 100
			features, _ := ask(t, source, layer, all)
			want := ids(t, features)
			var forwards []string
			var last geo.Page
			for page := q; ; page.From = last.Next {
				features, last = ask(t, source, layer, page)
				forwards = append(forwards, ids(t, features)...)
				if last.Next == nil {
					break
				}
			}
			backwards := ids(t, features)
			for last.Previous != nil {
				page := q
				page.From = last.Previous
				features, last = ask(t, source, layer, page)
				backwards = append(ids(t, features), backwards...)
			}
			if !slices.Equal(forwards, want) || !slices.Equal(backwards, want) || len(want) < 11 {
				t.Errorf("%s, %+v:\n%v\n%v\n%v", kind, q, want, forwards, backwards)
			}
		}
		if _, _, err := tryAsk(t.Context(), source, layer, geo.Query{From: &geo.Cursor{Key: "id", Value: "1"}}); err != geo.ErrCursor {
			t.Errorf("%s: a cursor of another key: %v", kind, err)
		}
	}
	checkIndexIsUsed(t, d)
	// A value of another type is refused, too.
	layer := &model.Layer{Table: "key_uuid", GeometryColumn: "geom", GeometryType: "Point", SRID: 4326}
	if _, _, err := tryAsk(t.Context(), source, layer, geo.Query{From: &geo.Cursor{Key: "code", Value: "K1"}}); err != geo.ErrCursor {
		t.Errorf("a cursor of another type: %v", err)
	}
}

// checkIndexIsUsed checks, with the statistics of the database, that a page which continues from a feature reads only
// one row more than it shows, at any depth.
func checkIndexIsUsed(t *testing.T, d *database) {
	for kind, value := range map[string]string{
		"uuid": "md5(i::text)::uuid", "varchar": "'K' || i", "numeric": "i * 1.5", "timestamptz": "timestamptz '2020-01-01' + i * interval '1 hour'",
	} {
		d.make(fmt.Sprintf(`CREATE TABLE public.deep_%[1]s (code %[1]s PRIMARY KEY, geom geometry(Point, 4326), name text);
INSERT INTO public.deep_%[1]s SELECT %[2]s, ST_SetSRID(ST_Point(1, 2), 4326), repeat('x', 300) FROM generate_series(1, 20000) i`, kind, value))
		d.run("VACUUM ANALYZE public.deep_" + kind)
		layer := &model.Layer{Table: "deep_" + kind, GeometryColumn: "geom", GeometryType: "Point", SRID: 4326}
		source := d.open()
		_, page := ask(t, source, layer, geo.Query{Limit: 10, Offset: 15_000})
		if err := source.Close(); err != nil { // a session reports its statistics when it ends
			t.Error(err)
		}
		before := d.reads("deep_"+kind, func(r reads) bool { return r.entries > 15_000 })
		source = d.open()
		for range 5 {
			_, page = ask(t, source, layer, geo.Query{Limit: 10, From: page.Next})
			if page.Returned != 10 {
				t.Errorf("%s: %+v", kind, page)
			}
		}
		if err := source.Close(); err != nil {
			t.Error(err)
		}
		after := d.reads("deep_"+kind, func(r reads) bool { return r.entries >= before.entries+50 })
		if after.scans != before.scans || after.entries > before.entries+60 {
			t.Errorf("%s: five pages of ten took the table from %+v to %+v", kind, before, after)
		}
	}
}

// reads counts the scans of a table, and the entries that were read from its index.
type reads struct{ scans, entries int64 }

// reads waits until the statistics of the database are as expected.
func (d *database) reads(table string, expected func(reads) bool) reads {
	d.t.Helper()
	ctx, cancel := context.WithTimeout(d.t.Context(), time.Minute)
	defer cancel()
	conn, err := pgx.Connect(ctx, d.server.URL(postgres.Admin, postgres.AdminPassword, d.name))
	if err != nil {
		d.t.Fatal(err)
	}
	defer conn.Close(ctx)
	for {
		var r reads
		const figures = `SELECT s.seq_scan, sum(i.idx_tup_read)::int8 FROM pg_stat_user_tables s JOIN pg_stat_user_indexes i USING (relid) WHERE s.relname = $1 GROUP BY 1`
		if err := conn.QueryRow(ctx, figures, table).Scan(&r.scans, &r.entries); err != nil {
			d.t.Fatal(err)
		}
		if expected(r) {
			return r
		}
		select {
		case <-ctx.Done():
			d.t.Fatalf("%s: the statistics stay at %+v", table, r)
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// A row that cannot be converted is served without its geometry. The other rows are not affected.
func checkBadRows(t *testing.T, d *database) {
	d.make(`CREATE TABLE public.zone (id int PRIMARY KEY, geom geometry(Point, 25832));
INSERT INTO public.zone SELECT i, ST_SetSRID(ST_MakePoint(500000 + i, 5500000), 25832) FROM generate_series(1, 60) i WHERE i <> 31;
INSERT INTO public.zone VALUES (31, 'SRID=25832;POINT(32500000 5500000)');
CREATE TABLE public.endless (id int PRIMARY KEY, geom geometry(Point, 4326));
INSERT INTO public.endless VALUES (1, 'SRID=4326;POINT(1 2)'), (2, ST_SetSRID(ST_MakePoint('infinity', 2), 4326)), (3, 'SRID=4326;POINT(3 4)')`)
	for _, q := range []geo.Query{{}, {Limit: 40}, {BBox: &geo.BBox{MinX: 5, MinY: 47, MaxX: 16, MaxY: 55}}, {BBox: &geo.BBox{MinX: -180, MinY: -90, MaxX: 180, MaxY: 90}}} {
		source := d.open()
		layer := &model.Layer{ID: "zone", Table: "zone", GeometryColumn: "geom", GeometryType: "Point", SRID: 25832}
		for range 2 { // the second time the bad row is already known
			features, page := ask(t, source, layer, q)
			if want := min(60, max(q.Limit, 40)); page.Returned < want || len(features) != page.Returned || !strings.Contains(features[30], `"id":31,"geometry":null`) ||
				strings.Contains(features[31], `"geometry":null`) {
				t.Errorf("%+v: %+v, %.200v", q, page, features)
			}
		}
		one, err := source.Get(t.Context(), layer, "31", geo.CRS{})
		if err != nil || !strings.Contains(string(one), `"geometry":null`) {
			t.Errorf("%s, %v", one, err)
		}
	}
	source := d.open()
	for table, bad := range map[string]string{"zone": "31", "endless": "2"} {
		layer := &model.Layer{ID: table, Table: table, GeometryColumn: "geom", GeometryType: "Point", SRID: map[string]int{"zone": 25832, "endless": 4326}[table]}
		findings, err := source.Check(t.Context(), layer)
		if err != nil || len(findings) != 1 || findings[0].Code != geo.CodeFeature || !strings.Contains(findings[0].Message, bad+" (") {
			t.Errorf("%s: %v, %v", table, findings, err)
		}
	}
	// After its repair the row is shown with its geometry again.
	d.run("UPDATE public.zone SET geom = 'SRID=25832;POINT(500031 5500000)' WHERE id = 31")
	layer := &model.Layer{ID: "zone", Table: "zone", GeometryColumn: "geom", GeometryType: "Point", SRID: 25832}
	if one, err := source.Get(t.Context(), layer, "31", geo.CRS{}); err != nil || strings.Contains(string(one), "null") {
		t.Errorf("%s, %v", one, err)
	}
	if features, _ := ask(t, source, layer, geo.Query{}); strings.Contains(features[30], `"geometry":null`) {
		t.Error(features[30])
	}
}

func checkCurves(t *testing.T, d *database) {
	d.make(`CREATE TABLE public.curves (id int PRIMARY KEY, geom geometry(CurvePolygon, 25832));
INSERT INTO public.curves VALUES (1, 'SRID=25832;CURVEPOLYGON(CIRCULARSTRING(500000 5500000,500004 5500000,500004 5500004,500000 5500004,500000 5500000))');
CREATE TABLE public.late (id int PRIMARY KEY, geom geometry(Geometry, 4326));
INSERT INTO public.late VALUES (1, 'SRID=4326;POINT(1 1)'), (2, 'SRID=4326;CIRCULARSTRING(0 0,1 1,2 0)')`)
	source := d.open()
	for table, layer := range map[string]*model.Layer{"curves": {GeometryType: "Polygon", SRID: 25832}, "late": {GeometryType: "Geometry", SRID: 4326}} {
		layer.ID = table
		layer.Table = table
		layer.GeometryColumn = "geom"
		findings, err := source.Check(t.Context(), layer)
		if err != nil || len(findings) != 0 {
			t.Errorf("%s: %v, %v", table, findings, err)
		}
		features, _ := ask(t, source, layer, geo.Query{BBox: &geo.BBox{MinX: -10, MinY: -10, MaxX: 60, MaxY: 60}})
		if last := features[len(features)-1]; strings.Count(last, "[") < 40 {
			t.Errorf("%s: %s", table, last)
		}
	}
}

// Names of tables, columns, ids and filters are used exactly as the source has them.
func checkNames(t *testing.T, d *database) {
	d.make(`CREATE TABLE public."Orte 2020 (Süd)" ("Objekt-ID" text PRIMARY KEY, "2geom" geometry(Point, 4326), "addr:street" text, "Straße ""B""" int, "select" int);
INSERT INTO public."Orte 2020 (Süd)" VALUES ('a"b', 'SRID=4326;POINT(1 2)', 'x', 1, 2);
CREATE TABLE public."a.b" (id int PRIMARY KEY, geom geometry(Point, 4326)); INSERT INTO public."a.b" VALUES (7, 'SRID=4326;POINT(1 2)')`)
	source := d.open()
	for _, table := range []string{"Orte 2020 (Süd)", "public.Orte 2020 (Süd)", `public."Orte 2020 (Süd)"`} {
		layer := &model.Layer{ID: "orte", Table: table, GeometryColumn: "2geom", GeometryType: "Point", SRID: 4326, IDColumn: "Objekt-ID",
			Properties: []model.Property{{Name: "addr:street", Type: "string"}, {Name: `Straße "B"`, Type: "integer"}, {Name: "select", Type: "integer"}}}
		findings, err := source.Check(t.Context(), layer)
		features, _ := ask(t, source, layer, geo.Query{BBox: &geo.BBox{MaxX: 5, MaxY: 5}, Where: condition.Where(condition.Equal(`Straße "B"`, int64(1)))})
		if err != nil || len(findings) != 0 || len(features) != 1 || !strings.Contains(features[0], `"id":"a\"b"`) || !strings.Contains(features[0], `"addr:street":"x"`) {
			t.Errorf("%s: %v, %v, %v", table, findings, err, features)
		}
	}
	for _, table := range []string{"a.b", `"a.b"`, `public."a.b"`, "public.a.b"} {
		if features, _ := ask(t, source, &model.Layer{Table: table, GeometryColumn: "geom", SRID: 4326}, geo.Query{}); len(features) != 1 {
			t.Errorf("%s: %v", table, features)
		}
	}
}

func checkColumns(t *testing.T, d *database) {
	d.make(`CREATE DOMAIN public.posint AS int CHECK (value > 0); CREATE DOMAIN public.small AS public.posint; CREATE TYPE public.addr AS (street text, no int);
CREATE TABLE public.wide (id int PRIMARY KEY, geom geometry(Point, 4326), v public.small, c public.addr, h hstore, m money, r int4range, b bytea, d interval);
INSERT INTO public.wide VALUES (1, 'SRID=4326;POINT(1 2)', 5, '(x,5)', '"a"=>"1"', 12.5, '[1,2]', 'x', '90 minutes')`)
	source := d.open()
	layer := &model.Layer{ID: "wide", Table: "wide", GeometryColumn: "geom", GeometryType: "Point", SRID: 4326}
	features, _ := ask(t, source, layer, geo.Query{})
	const want = `"properties":{"id":1,"v":5,"c":{"street":"x","no":5},"h":{"a": "1"},"m":"$12.50","r":"[1,3)","d":"PT1H30M"}}`
	if !strings.HasSuffix(features[0], want) {
		t.Errorf("got %s\nwant %s", features[0], want)
	}
	findings, err := source.Check(t.Context(), layer)
	if err != nil || len(findings) != 1 || !findings[0].Warning || !strings.Contains(findings[0].Message, `"b" (bytea)`) {
		t.Errorf("%v, %v", findings, err)
	}
	description, err := source.(registry.Describer).Describe(t.Context(), layer)
	if err != nil || description.Key != "id" || len(description.Properties) != 7 || description.Properties[1].Name != "v" || description.Properties[1].Type != "integer" {
		t.Errorf("%+v, %v", description, err)
	}
}

func checkGeography(t *testing.T, d *database) {
	d.make(`CREATE TABLE public.globe (id int PRIMARY KEY, geog geography(Point, 4326)); INSERT INTO public.globe VALUES (1, 'POINT(1 2)'), (2, 'POINT(50 2)')`)
	source := d.open()
	layer := &model.Layer{ID: "globe", Table: "globe", GeometryColumn: "geog", GeometryType: "Point", SRID: 4326}
	findings, err := source.Check(t.Context(), layer)
	features, _ := ask(t, source, layer, geo.Query{BBox: &geo.BBox{MaxX: 5, MaxY: 5}})
	if err != nil || len(findings) != 0 || len(features) != 1 || !strings.Contains(features[0], `"coordinates":[1,2]`) {
		t.Errorf("%v, %v, %v", findings, err, features)
	}
}

func checkSearchPath(t *testing.T, d *database) {
	d.run(`CREATE SCHEMA "Maps"; CREATE TABLE "Maps".parks (id int PRIMARY KEY, geom geometry(Point, 4326)); INSERT INTO "Maps".parks VALUES (1, 'SRID=4326;POINT(1 2)');
GRANT USAGE ON SCHEMA "Maps" TO ` + reader + `; GRANT SELECT ON "Maps".parks TO ` + reader)
	source, err := openSource(t, d.connection()+`;Search Path='"Maps",public'`)
	if err != nil {
		t.Fatal(err)
	}
	if features, _ := ask(t, source, &model.Layer{Table: "parks", GeometryColumn: "geom", SRID: 4326}, geo.Query{}); len(features) != 1 {
		t.Error(features)
	}
	// Connection strings of .NET may name a port for each server, and may ask for a server that can write, although
	// this source only reads.
	port := fmt.Sprint(d.server.Port)
	text := strings.Replace(d.connection(), "Host=127.0.0.1;Port="+port, "Host=127.0.0.1:"+port, 1)
	if _, err := openSource(t, text+";Target Session Attributes=read-write;EF Admin Database=postgres"); err != nil {
		t.Error(err)
	}
	if _, err := openSource(t, d.server.URL(reader, password, d.name)+"&target_session_attrs=read-write"); err != nil {
		t.Error(err)
	}
}
