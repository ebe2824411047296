package sqlite

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/paulmach/orb"
	"pgregory.net/rapid"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/geo/planar"
	"github.com/honua-io/honua-gitops/internal/geo/stored"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/test/lib/condition"
	"github.com/honua-io/honua-gitops/test/lib/seed"
)

func TestFeatures(t *testing.T) {
	dir := t.TempDir()
	towns(t, dir)
	source := mustOpen(t, dir, "File=towns.gpkg")
	want := []string{
		`{"type":"Feature","id":1,"geometry":{"type":"Point","coordinates":[2.35,48.86]},"properties":{"name":"Paris","population":2100000,"area":105.4,"capital":true,"founded":"0250-01-01","seen":"2026-01-02T03:04:05.000Z","extra":{"a":1}}}`,
		`{"type":"Feature","id":2,"geometry":{"type":"Point","coordinates":[178.44,-18.14]},"properties":{"name":"Suva \"west\"","population":93000,"area":2048,"capital":true,"founded":"1882-05-01","seen":"1882-05-01T00:00:00Z","extra":"no json"}}`,
		`{"type":"Feature","id":3,"geometry":{"type":"Point","coordinates":[-179.99,-18]},"properties":{"name":"Suva \u003ceast\u003e","population":null,"area":null,"capital":false,"founded":null,"seen":null,"extra":null}}`,
		`{"type":"Feature","id":4,"geometry":null,"properties":{"name":null,"population":null,"area":null,"capital":null,"founded":null,"seen":null,"extra":null}}`,
	}
	got, page := collect(t, source, townLayer(), geo.Query{})
	for i := range want {
		if i >= len(got) || got[i] != want[i] || !json.Valid([]byte(got[i])) {
			t.Errorf("feature %d\n got %s\nwant %s", i, got[i], want[i])
		}
	}
	if page != (geo.Page{Matched: 4, Returned: 4, Keyed: true}) {
		t.Errorf("%+v", page)
	}
	all := townLayer()
	all.Properties = nil
	if got, _ := collect(t, source, all, geo.Query{Limit: 1}); !strings.Contains(got[0], `"properties":{"fid":1,"name":"Paris"`) || strings.Contains(got[0], "picture") {
		t.Errorf("%s", got[0])
	}
	if version, err := source.Version(t.Context()); version == "" || err != nil {
		t.Errorf("version %q, %v", version, err)
	}
}

func TestSelection(t *testing.T) {
	dir := t.TempDir()
	towns(t, dir)
	source := mustOpen(t, dir, "towns.gpkg")
	box := func(minX, minY, maxX, maxY float64) *geo.BBox {
		return &geo.BBox{MinX: minX, MinY: minY, MaxX: maxX, MaxY: maxY}
	}
	equal := func(name string, value any) *cql.Filter { return condition.Where(condition.Equal(name, value)) }
	day := time.Date(1882, 5, 1, 0, 0, 0, 0, time.UTC)
	for name, test := range map[string]struct {
		query   geo.Query
		ids     string
		matched int
	}{
		"page":           {geo.Query{Limit: 2, Offset: 1}, "2 3", 4},
		"past the end":   {geo.Query{Limit: 2, Offset: 9}, "", 4},
		"bbox":           {geo.Query{BBox: box(0, 40, 10, 50)}, "1 4", 2},
		"a hair beside":  {geo.Query{BBox: box(2.3500001, 48, 3, 49)}, "4", 1},
		"antimeridian":   {geo.Query{BBox: box(170, -20, -170, 0)}, "2 3 4", 3},
		"Mercator":       {geo.Query{BBox: &geo.BBox{MinX: 261000, MinY: 6251000, MaxX: 262000, MaxY: 6252000, SRID: 3857}}, "1 4", 2},
		"paged bbox":     {geo.Query{Limit: 1, Offset: 1, BBox: box(-180, -90, 180, 90)}, "2", 4},
		"string":         {geo.Query{Where: equal("name", `Suva "west"`)}, "2", 1},
		"integer":        {geo.Query{Where: equal("population", int64(93000))}, "2", 1},
		"number":         {geo.Query{Where: equal("area", 105.4)}, "1", 1},
		"boolean":        {geo.Query{Where: equal("capital", true)}, "1 2", 2},
		"date":           {geo.Query{Where: equal("founded", "1882-05-01")}, "2", 1},
		"datetime":       {geo.Query{Where: equal("seen", day)}, "2", 1},
		"wrong kind":     {geo.Query{Where: equal("name", int64(1))}, "", 0},
		"unknown":        {geo.Query{Where: equal(`name" OR 1=1 --`, "x")}, "", 0},
		"interval":       {geo.Query{Where: condition.Where(&cql.During{Property: "seen", From: day, To: day})}, "2 3 4", 3},
		"open interval":  {geo.Query{Where: condition.Where(&cql.During{Property: "founded", To: day.Add(-time.Hour)})}, "1 3 4", 3},
		"two conditions": {geo.Query{BBox: box(-180, -90, 180, 90), Where: equal("capital", true), Limit: 1}, "1", 2},
	} {
		features, page := collect(t, source, townLayer(), test.query)
		var ids []string
		for _, f := range features {
			var feature struct{ ID json.Number }
			if err := json.Unmarshal([]byte(f), &feature); err != nil {
				t.Fatal(err)
			}
			ids = append(ids, feature.ID.String())
		}
		if strings.Join(ids, " ") != test.ids || page.Matched != test.matched || page.Returned != len(ids) {
			t.Errorf("%s: %v, %+v; want %s of %d", name, ids, page, test.ids, test.matched)
		}
	}
	emit := func([]byte) error { return nil }
	for _, q := range []geo.Query{{Limit: 1, CRS: geo.CRS{SRID: 2}}, {Limit: 1, BBox: &geo.BBox{SRID: 2}}} {
		if _, err := source.Query(t.Context(), townLayer(), q, emit); !errors.Is(err, geo.ErrCRS) {
			t.Errorf("%+v: %v", q, err)
		}
	}
}

func TestGet(t *testing.T) {
	dir := t.TempDir()
	towns(t, dir)
	source := mustOpen(t, dir, "towns.gpkg")
	for _, test := range []struct{ column, id, want string }{
		{"", "2", `"id":2,`}, {"name", "Paris", `"id":"Paris"`}, {"", "5", ""}, {"", "02", ""}, {"", "1 OR 1=1", ""}, {"name", "paris", ""},
		{"name", `' OR '1'='1`, ""},
	} {
		layer := townLayer()
		layer.IDColumn = test.column
		got, err := source.Get(t.Context(), layer, test.id, geo.CRS{SRID: 4326, NorthFirst: true})
		if (test.want == "" && !errors.Is(err, geo.ErrFeatureNotFound)) || (test.want != "" && !strings.Contains(string(got), test.want)) {
			t.Errorf("%+v: %s, %v", test, got, err)
		}
	}
}

// A search in a box finds the same lines and points with and without an R-tree.
func TestBoxesFindWhatGeometriesSay(t *testing.T) {
	seed.LogCommand(t)
	rapid.Check(t, func(r *rapid.T) {
		lines := rapid.SliceOfN(rapid.Custom(func(r *rapid.T) orb.LineString {
			x := rapid.Float64Range(-170, 170).Draw(r, "x")
			y := rapid.Float64Range(-80, 80).Draw(r, "y")
			if rapid.Bool().Draw(r, "point") {
				return orb.LineString{{x, y}}
			}
			return orb.LineString{{x, y}, {x + rapid.Float64Range(-10, 10).Draw(r, "dx"), y + rapid.Float64Range(-10, 10).Draw(r, "dy")}}
		}), 0, 30).Draw(r, "lines")
		dir := t.TempDir()
		g := newGPKG(t, filepath.Join(dir, "x.gpkg"))
		g.table("x", "fid INTEGER PRIMARY KEY, geom BLOB", "GEOMETRY", 4326)
		boxes := make(map[int]orb.Bound)
		for i, line := range lines {
			boxes[i+1] = line.Bound()
			blob := lineBlob(line)
			if len(line) == 1 {
				blob = pointBlob(line[0])
			}
			g.run("INSERT INTO x VALUES (?, ?)", i+1, blob)
		}
		if rapid.Bool().Draw(r, "indexed") {
			g.rtree("x", boxes)
		}
		source := mustOpen(t, dir, "x.gpkg")
		b := geo.BBox{MinX: rapid.Float64Range(-180, 170).Draw(r, "west"), MinY: rapid.Float64Range(-90, 80).Draw(r, "south")}
		b.MaxX = b.MinX + rapid.Float64Range(0, 60).Draw(r, "width")
		b.MaxY = b.MinY + rapid.Float64Range(0, 60).Draw(r, "height")
		box := orb.Bound{Min: orb.Point{b.MinX, b.MinY}, Max: orb.Point{b.MaxX, b.MaxY}}
		beyondAntimeridian := orb.Bound{Min: orb.Point{b.MinX - 360, b.MinY}, Max: orb.Point{b.MaxX - 360, b.MaxY}}
		var want []string
		for i, line := range lines {
			var geometry orb.Geometry = line
			if len(line) == 1 {
				geometry = line[0]
			}
			if planar.Intersects(geometry, box) || (b.MaxX > 180 && planar.Intersects(geometry, beyondAntimeridian)) {
				want = append(want, fmt.Sprintf(`"id":%d,`, i+1))
			}
		}
		got, page := collect(t, source, &model.Layer{Table: "x", GeometryColumn: "geom"}, geo.Query{BBox: &b})
		same := slices.EqualFunc(got, want, strings.Contains)
		if !same || page.Matched != len(want) {
			r.Fatalf("%+v: %v; want %v", b, got, want)
		}
	})
}

// An R-tree rounds numbers that are too small for a 32-bit float to 0.
func TestBoxNextToNothing(t *testing.T) {
	dir := t.TempDir()
	g := newGPKG(t, filepath.Join(dir, "x.gpkg"))
	g.table("x", "fid INTEGER PRIMARY KEY, geom BLOB", "GEOMETRY", 4326)
	tiny := orb.Point{1.448908652612274e-70, 0.3125}
	g.run("INSERT INTO x VALUES (?, ?)", 1, pointBlob(tiny))
	g.rtree("x", map[int]orb.Bound{1: tiny.Bound()})
	b := geo.BBox{MinX: 6.249364203645695e-79, MinY: -1, MaxX: 60, MaxY: 4}
	_, page := collect(t, mustOpen(t, dir, "x.gpkg"), &model.Layer{Table: "x", GeometryColumn: "geom"}, geo.Query{BBox: &b})
	if page.Matched != 1 {
		t.Errorf("%d features, not 1", page.Matched)
	}
}

func FuzzParseBlob(f *testing.F) {
	f.Add(pointBlob(orb.Point{1, 2}))
	f.Add(lineBlob(orb.LineString{{1, 2}, {3, 4}}))
	f.Add([]byte("GP\x00\x3f"))
	f.Fuzz(func(t *testing.T, b []byte) {
		parsed, err := stored.ParseGeometry(append([]byte("GP"), bytes.TrimPrefix(b, []byte("GP"))...))
		if err != nil && !errors.Is(err, stored.ErrGeometry) {
			t.Fatal(err)
		}
		if parsed.Bounded && math.IsNaN(parsed.Envelope.Min[0]) {
			t.Fatal("a box of nothing")
		}
		(&table{srid: 4326}).meets(b, []orb.Bound{{Max: orb.Point{1, 1}}}, nil)
	})
}

// parcels makes a table with a line, places, an empty point, and values that are missing.
func parcels(t *testing.T) registry.Source {
	t.Helper()
	dir := t.TempDir()
	g := newGPKG(t, filepath.Join(dir, "parcels.gpkg"))
	g.table("parcels", "fid INTEGER PRIMARY KEY, geom BLOB, use TEXT, area REAL, public BOOLEAN, key TEXT, sheet TEXT", "GEOMETRY", 4326)
	g.table("nowhere", "fid INTEGER PRIMARY KEY, geom BLOB", "GEOMETRY", 4326)
	empty := pointBlob(orb.Point{math.NaN(), math.NaN()})
	empty[3] |= 0x10
	g.run(`CREATE UNIQUE INDEX folded ON parcels (lower(key))`)
	g.run(`INSERT INTO parcels VALUES (1, ?, 'farm', 2, 1, 'AB1', 'A')`, lineBlob(orb.LineString{{0, 0}, {10, 10}}))
	g.run(`INSERT INTO parcels VALUES (2, ?, 'road', NULL, 0, 'AB2', 'A')`, pointBlob(orb.Point{9, 1}))
	g.run(`INSERT INTO parcels VALUES (3, ?, 'farm', 1, 1, 'CD3', 'B')`, pointBlob(orb.Point{8, 1}))
	g.run(`INSERT INTO parcels VALUES (4, ?, NULL, 9e999, 1, 'CD4', 'B')`, pointBlob(orb.Point{7, 1}))
	g.run(`INSERT INTO parcels VALUES (5, ?, 'farm', NULL, 0, 'CD5', 'B')`, empty)
	finish(t, g)
	return mustOpen(t, dir, "parcels.gpkg")
}

func parcelLayer() *model.Layer {
	return &model.Layer{ID: "parcels", Table: "parcels", GeometryColumn: "geom", SRID: 4326, Properties: []model.Property{
		{Name: "use", Type: "string"}, {Name: "area", Type: "number"}, {Name: "public", Type: "boolean"}, {Name: "key", Type: "uuid"}, {Name: "sheet", Type: "string"},
	}}
}

// idsOf returns the ids of a page, which have one digit.
func idsOf(t *testing.T, s registry.Source, q geo.Query) (string, geo.Page) {
	t.Helper()
	features, page := collect(t, s, parcelLayer(), q)
	ids := ""
	for _, feature := range features {
		_, after, _ := strings.Cut(feature, `"id":`)
		ids += after[:1]
	}
	return ids, page
}

func TestWhatFiltersSelect(t *testing.T) {
	s := parcels(t)
	corner := &geo.BBox{MinX: 6, MinY: 0, MaxX: 10, MaxY: 2}
	schema := cql.Schema{Geometry: "geom", EPSG: geo.WGS84, Degrees: true, Properties: parcelLayer().Properties}
	parsed := func(text string) *cql.Filter {
		t.Helper()
		where, err := cql.ParseText(text, schema)
		if err != nil {
			t.Fatal(err)
		}
		return where
	}
	other := func(name, kind string, value any) *cql.Filter {
		return condition.Where(&cql.Comparison{Property: name, Type: kind, Operator: cql.Equal, Value: value})
	}
	for name, test := range map[string]struct {
		query geo.Query
		want  string
	}{
		"a corner, without the line round it": {geo.Query{BBox: corner}, "234"},
		"an area and a box":                   {geo.Query{BBox: corner, Where: parsed("S_INTERSECTS(geom,BBOX(0,0,8,5))")}, "34"},
		"a pattern for keys":                  {geo.Query{Where: parsed("key LIKE 'ab%'")}, "12"},
		"a very long pattern":                 {geo.Query{Where: parsed("NOT CASEI(use) LIKE '" + strings.Repeat("a", 13_000) + "'")}, "1235"},
		"a text that was made of keys":        {geo.Query{Where: other("sheet", "uuid", "a")}, "12"},
		"a boolean that became a number":      {geo.Query{Where: other("area", "boolean", true)}, ""},
		"a number that became a boolean":      {geo.Query{Where: other("public", "number", int64(1))}, ""},
	} {
		if got, _ := idsOf(t, s, test.query); got != test.want {
			t.Errorf("%s: %q, not %q", name, got, test.want)
		}
	}
}

// A filter on a column that is gone selects nothing, and never by another column.
func TestFiltersOnColumnsThatAreGone(t *testing.T) {
	s := parcels(t)
	layer := parcelLayer()
	gone := model.Property{Name: "owner", Type: "string"}
	for i, text := range []string{"owner LIKE 'f%'", "owner = 2", "owner = TRUE"} {
		gone.Type = []string{"string", "number", "boolean"}[i]
		where, err := cql.ParseText(text, cql.Schema{Properties: []model.Property{gone}})
		if err != nil {
			t.Fatal(err)
		}
		layer.Properties = parcelLayer().Properties[i : i+1] // a column in which the value occurs
		if got, _ := collect(t, s, layer, geo.Query{Where: where}); len(got) > 0 {
			t.Errorf("%s: %s", text, got)
		}
	}
}

// Pages of one feature show the same as one page, forwards and back. What has no value comes last.
func TestPagesOfSortedFeatures(t *testing.T) {
	s := parcels(t)
	for want, by := range map[string][]geo.Sort{
		"13524": {{Property: "use"}, {Property: "area", Descending: true}},
		"21354": {{Property: "use", Descending: true}, {Property: "public", Descending: true}},
		"12345": {{Property: "gone"}},
	} {
		forwards := ""
		backwards := ""
		q := geo.Query{Limit: 1, Sort: by}
		for more := true; more; more = q.From != nil {
			ids, page := idsOf(t, s, q)
			forwards += ids
			q.From = page.Next
			if q.From == nil {
				q.From = page.Previous
				break
			}
		}
		for q.From != nil {
			ids, page := idsOf(t, s, q)
			backwards = ids + backwards
			q.From = page.Previous
		}
		if forwards != want || backwards != want[:4] {
			t.Errorf("%s, and back %s; not %s", forwards, backwards, want)
		}
	}
}

// A cursor counts only for the order, and the ids, for which it was made.
func TestCursorsOfSomethingElse(t *testing.T) {
	s := parcels(t)
	byUse := []geo.Sort{{Property: "use"}}
	_, plain := idsOf(t, s, geo.Query{Limit: 1})
	_, sorted := idsOf(t, s, geo.Query{Limit: 1, Sort: byUse})
	for name, test := range map[string]struct {
		column string
		sort   []geo.Sort
		from   geo.Cursor
	}{
		"of the file's order":           {"", byUse, *plain.Next},
		"of a sorted order":             {"", nil, *sorted.Next},
		"of another order":              {"", []geo.Sort{{Property: "key"}}, *sorted.Next},
		"for ids that are not unique":   {"use", nil, geo.Cursor{Value: "tfarm"}},
		"with a value of no known kind": {"", byUse, geo.Cursor{Key: sorted.Next.Key, Value: `["farm","i1"]`}},
	} {
		layer := parcelLayer()
		layer.IDColumn = test.column
		_, err := s.Query(t.Context(), layer, geo.Query{Limit: 1, Sort: test.sort, From: &test.from}, func([]byte) error { return nil })
		if !errors.Is(err, geo.ErrCursor) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// A request that has ended returns that, and never half of an answer. Other errors keep their meaning.
func TestErrorsOfRequests(t *testing.T) {
	s := parcels(t).(*source)
	ctx, cancel := context.WithCancel(t.Context())
	r := reader{source: s, mapping: &mapping{}}
	err := r.each(ctx, s.current.Load().db, "SELECT fid, geom FROM parcels", nil, func([]any) (bool, error) {
		cancel()
		return false, nil
	})
	if !errors.Is(err, context.Canceled) {
		t.Errorf("after the last row that was needed: %v", err)
	}
	if err := s.failed(ctx, errors.New("interrupted (9)")); !errors.Is(err, context.Canceled) {
		t.Errorf("of SQLite: %v", err)
	}
	for _, known := range []error{geo.ErrUnavailable, geo.ErrCRS, geo.ErrCursor, geo.ErrFeatureNotFound} {
		if err := s.failed(t.Context(), known); err != known {
			t.Errorf("%v became %v", known, err)
		}
	}
	if err := s.failed(t.Context(), errors.New("disk I/O error")); !errors.Is(err, geo.ErrUnavailable) || !strings.Contains(err.Error(), `"parcels.gpkg"`) {
		t.Errorf("%v", err)
	}
}
