package indexed

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/geo/geojson"
	"github.com/honua-io/honua-gitops/internal/geo/planar"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/test/lib/condition"
)

func collect(t testing.TB, s registry.Source, layer *model.Layer, q geo.Query) []string {
	t.Helper()
	var got []string
	page, err := s.Query(t.Context(), layer, q, func(feature []byte) error {
		if !json.Valid(feature) {
			t.Fatalf("not JSON: %s", feature)
		}
		got = append(got, string(feature))
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if page.Returned != len(got) {
		t.Errorf("returned %d, emitted %d", page.Returned, len(got))
	}
	return got
}

func cityLayer() *model.Layer {
	return &model.Layer{ID: "cities", GeometryType: "Point", SRID: 4326, Properties: []model.Property{
		{Name: "name", Type: "string"}, {Name: "population", Type: "integer"}, {Name: "capital", Type: "boolean"},
		{Name: "founded", Type: "date"}, {Name: "area", Type: "number"},
	}}
}

func at(text string) time.Time {
	t, _ := time.Parse(time.DateOnly, text)
	return t
}

// Feature 4 has neither a geometry nor a time, so it is in every box and every interval
// (/req/core/fc-bbox-response C, /req/core/fc-time-response C).
func TestQuerySelects(t *testing.T) {
	d, _ := testDriver(t, map[string]string{"cities.geojson": cities})
	s := open(t, d, "cities.geojson")
	box := func(a, b, c, d float64) *geo.BBox { return &geo.BBox{MinX: a, MinY: b, MaxX: c, MaxY: d} }
	equal := func(name string, value any) *cql.Filter { return condition.Where(condition.Equal(name, value)) }
	during := func(from, to time.Time) *cql.Filter {
		return condition.Where(&cql.During{Property: "founded", From: from, To: to})
	}
	for name, test := range map[string]struct {
		query   geo.Query
		want    []int
		matched int
	}{
		"all":                  {geo.Query{Limit: 10}, []int{1, 2, 3, 4}, 4},
		"limit":                {geo.Query{Limit: 2}, []int{1, 2}, 4},
		"offset":               {geo.Query{Limit: 2, Offset: 3}, []int{4}, 4},
		"past the end":         {geo.Query{Limit: 2, Offset: 1 << 31}, nil, 4},
		"bbox":                 {geo.Query{Limit: 9, BBox: box(0, 40, 10, 50)}, []int{1, 4}, 2},
		"bbox on the boundary": {geo.Query{Limit: 9, BBox: box(2.35, 48.86, 2.35, 48.86)}, []int{1, 4}, 2},
		"bbox antimeridian":    {geo.Query{Limit: 9, BBox: box(170, -20, -170, 0)}, []int{2, 3, 4}, 3},
		"bbox world":           {geo.Query{Limit: 9, BBox: box(-180, -90, 180, 90)}, []int{1, 2, 3, 4}, 4},
		"bbox paged":           {geo.Query{Limit: 1, Offset: 1, BBox: box(-180, -90, 180, 90)}, []int{2}, 4},
		"escaped string":       {geo.Query{Limit: 9, Where: equal("name", "Suva <&> east")}, []int{3}, 1},
		"quoted string":        {geo.Query{Limit: 9, Where: equal("name", `Suva "west"`)}, []int{2}, 1},
		"integer":              {geo.Query{Limit: 9, Where: equal("population", int64(93000))}, []int{2}, 1},
		"zero is not null":     {geo.Query{Limit: 9, Where: equal("population", int64(0))}, []int{4}, 1},
		"number":               {geo.Query{Limit: 9, Where: equal("area", 26.0)}, []int{2}, 1},
		"boolean":              {geo.Query{Limit: 9, Where: equal("capital", true)}, []int{1, 3}, 2},
		"two filters": {geo.Query{Limit: 9, Where: condition.Where(condition.Equal("capital", true), condition.Equal("area", 1.5))},
			[]int{3}, 1},
		"string is no number": {geo.Query{Limit: 9, Where: equal("name", int64(1))}, nil, 0},
		"time":                {geo.Query{Limit: 9, Where: during(at("1882-05-01"), at("1899-01-01"))}, []int{2, 4}, 2},
		"open time":           {geo.Query{Limit: 9, Where: during(time.Time{}, at("1882-05-01"))}, []int{1, 2, 4}, 3},
	} {
		t.Run(name, func(t *testing.T) {
			var got []int
			page, err := s.Query(t.Context(), cityLayer(), test.query, func(feature []byte) error {
				var f struct{ ID int }
				if err := json.Unmarshal(feature, &f); err != nil {
					return err
				}
				got = append(got, f.ID)
				return nil
			})
			if err != nil || !slices.Equal(got, test.want) || page.Matched != test.matched {
				t.Errorf("got %v of %d, %v; want %v of %d", got, page.Matched, err, test.want, test.matched)
			}
		})
	}
}

func TestFeatureShape(t *testing.T) {
	d, _ := testDriver(t, map[string]string{"cities.geojson": cities})
	s := open(t, d, "cities.geojson")
	for name, test := range map[string]struct {
		layer model.Layer
		want  string
	}{
		"declared properties only, in their order, null where missing": {
			model.Layer{Properties: []model.Property{{Name: "population"}, {Name: `odd "name"`}, {Name: "name"}}},
			`{"type":"Feature","id":1,"geometry":{"type":"Point","coordinates":[2.35,48.86]},"properties":{"population":2100000,"odd \"name\"":null,"name":"Paris"}}`,
		},
		"all properties where none is declared": {
			model.Layer{},
			`{"type":"Feature","id":1,"geometry":{"type":"Point","coordinates":[2.35,48.86]},"properties":{"name":"Paris","population":2100000,"capital":true,"founded":"0250-01-01","area":105.4}}`,
		},
		"as the file has them": {
			*cityLayer(),
			`{"type":"Feature","id":1,"geometry":{"type":"Point","coordinates":[2.35,48.86]},"properties":{"name":"Paris","population":2100000,"capital":true,"founded":"0250-01-01","area":105.4}}`,
		},
		"id column": {
			model.Layer{IDColumn: "name", Properties: []model.Property{{Name: "capital"}}},
			`{"type":"Feature","id":"Paris","geometry":{"type":"Point","coordinates":[2.35,48.86]},"properties":{"capital":true}}`,
		},
	} {
		if got := collect(t, s, &test.layer, geo.Query{Limit: 1}); got[0] != test.want {
			t.Errorf("%s:\n got %s\nwant %s", name, got[0], test.want)
		}
	}
}

func TestGet(t *testing.T) {
	noIDs := strings.NewReplacer(`"id": 1, `, "", `"id": 2, `, "", `"id": 3, `, "", `"id": 4, `, "").Replace(cities)
	d, _ := testDriver(t, map[string]string{"cities.geojson": cities, "plain.geojson": noIDs})
	for _, test := range []struct{ file, column, id, want string }{
		{"cities.geojson", "", "3", `"id":3`},
		{"cities.geojson", "name", "Paris", `"id":"Paris"`},
		{"cities.geojson", "name", `Suva "west"`, `"id":"Suva \"west\""`},
		{"cities.geojson", "name", "Suva <&> east", `"name":"Su\u0076a <&> east"`},
		{"plain.geojson", "", "4", `"id":4`},
		{"cities.geojson", "", "5", ""},
		{"cities.geojson", "", "01", ""},
		{"cities.geojson", "", "1 OR 1=1", ""},
		{"cities.geojson", "name", "paris", ""},
		{"plain.geojson", "", "0", ""},
		{"plain.geojson", "", "04", ""},
		{"plain.geojson", "", "+4", ""},
		{"plain.geojson", "", "99999999999999999999", ""},
		{"cities.geojson", "nothing", "1", ""},
	} {
		got, err := open(t, d, test.file).Get(t.Context(), &model.Layer{IDColumn: test.column}, test.id, geo.CRS{})
		if test.want == "" {
			if !errors.Is(err, geo.ErrFeatureNotFound) {
				t.Errorf("%+v: %s, %v", test, got, err)
			}
			continue
		}
		if err != nil || !strings.Contains(string(got), test.want) {
			t.Errorf("%+v: %s, %v", test, got, err)
		}
	}
}

func TestQueryStops(t *testing.T) {
	d, _ := testDriver(t, map[string]string{"points.geojson": points(5000)})
	s := open(t, d, "points.geojson")
	stop := errors.New("client gone")
	if _, err := s.Query(t.Context(), &model.Layer{}, geo.Query{Limit: 9}, func([]byte) error { return stop }); !errors.Is(err, stop) {
		t.Errorf("err = %v", err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	emit := func([]byte) error { return nil }
	for _, q := range []geo.Query{{Limit: 5000}, {Limit: 1, Where: condition.Where(condition.Equal("n", int64(-1)))}} {
		if _, err := s.Query(ctx, &model.Layer{}, q, emit); !errors.Is(err, context.Canceled) {
			t.Errorf("err = %v", err)
		}
	}
}

// points returns a collection of n points at random places, which are the same in each run.
func points(n int) string {
	random := rand.New(rand.NewPCG(1, 2))
	var b strings.Builder
	b.WriteString(`{"type":"FeatureCollection","features":[`)
	for i := range n {
		if i > 0 {
			b.WriteByte(',')
		}
		fmt.Fprintf(&b, `{"type":"Feature","geometry":{"type":"Point","coordinates":[%.4f,%.4f]},"properties":{"n":%d,"name":"point %d"}}`,
			random.Float64()*360-180, random.Float64()*180-90, i, i)
	}
	b.WriteString("]}")
	return b.String()
}

func TestIntersects(t *testing.T) {
	b := orb.Bound{Min: orb.Point{0, 0}, Max: orb.Point{2, 2}}
	for _, test := range []struct {
		geometry string
		want     bool
	}{
		{`{"type":"Point","coordinates":[2,2]}`, true},
		{`{"type":"MultiPoint","coordinates":[[9,9],[1,1]]}`, true},
		{`{"type":"LineString","coordinates":[[-1,1],[3,1]]}`, true},
		{`{"type":"LineString","coordinates":[[-1,2],[1,4]]}`, false},
		{`{"type":"LineString","coordinates":[[-1,0],[-1,5]]}`, false},
		{`{"type":"LineString","coordinates":[[3,3],[2,2]]}`, true},
		{`{"type":"MultiLineString","coordinates":[[[5,5],[6,6]],[[0,-1],[0,3]]]}`, true},
		{`{"type":"Polygon","coordinates":[[[-9,-9],[9,-9],[9,9],[-9,9],[-9,-9]]]}`, true},
		{`{"type":"Polygon","coordinates":[[[-9,-9],[9,-9],[9,9],[-9,9],[-9,-9]],[[-5,-5],[5,-5],[5,5],[-5,5],[-5,-5]]]}`, false},
		{`{"type":"Polygon","coordinates":[[[-3,-1],[-1,-1],[-1,5],[5,5],[5,6],[-3,6],[-3,-1]]]}`, false},
		{`{"type":"MultiPolygon","coordinates":[[[[1,1],[1.5,1],[1.5,1.5],[1,1]]]]}`, true},
		{`{"type":"GeometryCollection","geometries":[{"type":"Point","coordinates":[9,9]},{"type":"Point","coordinates":[1,1]}]}`, true},
		{`{"type":"GeometryCollection","geometries":[]}`, false},
	} {
		geometry, err := geojson.Parse([]byte(test.geometry))
		if err != nil {
			t.Fatalf("%s: %v", test.geometry, err)
		}
		if got := planar.Intersects(geometry, b); got != test.want {
			t.Errorf("%s: %v", test.geometry, got)
		}
	}
}

// A system such as a national one does not reach everywhere. A feature beyond it has no geometry there.
func TestBeyondASystem(t *testing.T) {
	d, _ := testDriver(t, map[string]string{"f.geojson": collection(
		`{"type":"Feature","id":1,"geometry":{"type":"Point","coordinates":[9,0]},"properties":{}}`,
		`{"type":"Feature","id":2,"geometry":{"type":"GeometryCollection","geometries":[{"type":"Point","coordinates":[99,0]}]},"properties":{}}`)})
	got := collect(t, open(t, d, "f.geojson"), &model.Layer{}, geo.Query{Limit: 9, CRS: geo.CRS{SRID: 25832}})
	if len(got) != 2 || !strings.Contains(got[0], `"type":"Point"`) || !strings.Contains(got[1], `"geometry":null`) {
		t.Error(got)
	}
}

// Pages do not need more memory allocations if they are longer, because one buffer is used for all features.
func TestQueryMemoryDoesNotGrowWithLimit(t *testing.T) {
	d, _ := testDriver(t, map[string]string{"points.geojson": points(8_000)})
	s := open(t, d, "points.geojson")
	layer := &model.Layer{Properties: []model.Property{{Name: "name", Type: "string"}}}
	d.config.RefreshInterval = time.Hour
	allocations := func(q geo.Query) float64 {
		return testing.AllocsPerRun(5, func() {
			if _, err := s.Query(t.Context(), layer, q, func([]byte) error { return nil }); err != nil {
				t.Fatal(err)
			}
		})
	}
	area := &geo.BBox{MinX: -180, MinY: -90, MaxX: 180, MaxY: 90}
	for name, q := range map[string]geo.Query{"plain": {}, "bbox": {BBox: area}} {
		q.Limit = 10
		few := allocations(q)
		q.Limit = 8_000
		if many := allocations(q); many > few+20 {
			t.Errorf("%s: %v allocations for 10 features, %v for 8,000", name, few, many)
		}
	}
}

func BenchmarkQuery(b *testing.B) {
	d, err := decode(b, []byte(points(100_000)))
	if err != nil {
		b.Fatal(err)
	}
	layer := &model.Layer{Properties: []model.Property{{Name: "name", Type: "string"}}}
	area := &geo.BBox{MinX: 10, MinY: 10, MaxX: 30, MaxY: 30}
	for name, q := range map[string]geo.Query{
		"10": {Limit: 10}, "1000": {Limit: 1000}, "bbox": {Limit: 1000, BBox: area},
	} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				if _, err := d.Query(b.Context(), layer, q, func([]byte) error { return nil }); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// A property is a list of texts if it is nothing else in any feature.
func TestListsOfTexts(t *testing.T) {
	d, err := decode(t, []byte(`{"type":"FeatureCollection","features":[
{"type":"Feature","properties":{"tags":["a"],"either":["a"],"numbers":["a",1],"nothing":[],"object":{"a":"b"},"text":"a","null":null}},
{"type":"Feature","properties":{"tags":null,"either":"a","numbers":["a"],"nothing":["a"],"object":["a"],"text":"b","null":null}}]}`))
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]bool{"tags": true, "either": false, "numbers": false, "nothing": false, "object": false, "text": false, "null": false, "missing": false} {
		if got := slices.Contains(d.Describe(t.Context(), &model.Layer{}).TextLists, name); got != want {
			t.Errorf("%s is a list of texts: %t", name, got)
		}
	}
}

func TestFilesWithoutPlacesHaveNoExtent(t *testing.T) {
	d, err := decode(t, []byte(`{"type":"FeatureCollection","features":[{"type":"Feature"}]}`))
	if err != nil {
		t.Fatal(err)
	}
	if extent := d.Extent(); extent != nil {
		t.Errorf("%+v", extent)
	}
}

const parcels = `{"type":"FeatureCollection","features":[
{"type":"Feature","id":"a","geometry":{"type":"LineString","coordinates":[[0,0],[10,10]]},"properties":{"use":"farm","area":2}},
{"type":"Feature","id":"b","geometry":{"type":"Point","coordinates":[9,1]},"properties":{"use":"road","area":null}},
{"type":"Feature","id":"c","geometry":{"type":"Point","coordinates":[8,1]},"properties":{"use":"farm","area":1}},
{"type":"Feature","id":"d","geometry":{"type":"Point","coordinates":[7,1]},"properties":{"use":null,"area":3}},
{"type":"Feature","id":"e","geometry":{"type":"Point","coordinates":[20,20]},"properties":{"use":"farm","area":null}}]}`

// idsOf returns the ids of a page.
func idsOf(t *testing.T, s registry.Source, q geo.Query) (ids string, page geo.Page) {
	t.Helper()
	page, err := s.Query(t.Context(), &model.Layer{}, q, func(feature []byte) error {
		var f struct{ ID string }
		defer func() { ids += f.ID }()
		return json.Unmarshal(feature, &f)
	})
	if err != nil {
		t.Fatal(err)
	}
	return ids, page
}

// A box contains what is in it, not what surrounds it, in every order.
func TestBoxesAndOrders(t *testing.T) {
	driver, _ := testDriver(t, map[string]string{"parcels.geojson": parcels})
	s := open(t, driver, "parcels.geojson")
	corner := &geo.BBox{MinX: 6, MinY: 0, MaxX: 10, MaxY: 2}
	byUse := []geo.Sort{{Property: "use"}, {Property: "area", Descending: true}}
	for want, q := range map[string]geo.Query{
		"bcd": {Limit: 9, BBox: corner}, "cbd": {Limit: 9, BBox: corner, Sort: byUse}, "acebd": {Limit: 9, Sort: byUse},
	} {
		if got, _ := idsOf(t, s, q); got != want {
			t.Errorf("%s, not %s", got, want)
		}
	}
	// Pages of one feature show the same, forwards and back.
	forwards := ""
	backwards := ""
	for q := (geo.Query{Limit: 1, Sort: byUse}); ; {
		ids, page := idsOf(t, s, q)
		forwards += ids
		q.From = page.Next
		if q.From == nil {
			q.From = page.Previous
			for q.From != nil {
				ids, page = idsOf(t, s, q)
				backwards += ids
				q.From = page.Previous
			}
			break
		}
	}
	if forwards != "acebd" || backwards != "beca" {
		t.Errorf("%s, and back %s", forwards, backwards)
	}
}

// A cursor counts only for the order, and the ids, for which it was made.
func TestCursorsOfSomethingElse(t *testing.T) {
	driver, _ := testDriver(t, map[string]string{"parcels.geojson": parcels})
	s := open(t, driver, "parcels.geojson")
	byUse := []geo.Sort{{Property: "use"}}
	_, plain := idsOf(t, s, geo.Query{Limit: 1})
	_, sorted := idsOf(t, s, geo.Query{Limit: 1, Sort: byUse})
	noKey := geo.Query{Sort: byUse}.Order("")
	for name, test := range map[string]struct {
		column string
		sort   []geo.Sort
		from   geo.Cursor
	}{
		"of the file's order":           {"", byUse, *plain.Next},
		"of another order":              {"", []geo.Sort{{Property: "area"}}, *sorted.Next},
		"of a sorted order":             {"", nil, *sorted.Next},
		"for ids that are not there":    {"gone", nil, geo.Cursor{Value: plain.Next.Value}},
		"for an order without ids":      {"gone", byUse, geo.Cursor{Key: noKey, Value: sorted.Next.Value}},
		"with a value that is no value": {"", byUse, geo.Cursor{Key: sorted.Next.Key, Value: `["farm","1:a"]`}},
	} {
		_, err := s.Query(t.Context(), &model.Layer{IDColumn: test.column}, geo.Query{Limit: 1, Sort: test.sort, From: &test.from}, func([]byte) error { return nil })
		if !errors.Is(err, geo.ErrCursor) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// Parsing allocates all vertices, so the allocated bytes tell whether a search has parsed the coast again.
func TestSearchesShareALargeGeometry(t *testing.T) {
	const vertices = 20_000
	var ring strings.Builder
	for i := range vertices {
		fmt.Fprintf(&ring, "[%.5f,0],", float64(i)/vertices)
	}
	coast := `{"type":"Feature","properties":{},"geometry":{"type":"Polygon","coordinates":[[` + ring.String() + `[1,1],[0,0]]]}}`
	d, err := decode(t, []byte(`{"type":"FeatureCollection","features":[`+coast+"]}"))
	if err != nil {
		t.Fatal(err)
	}
	d.CacheGeometriesIn(index.NewGeometryCache())
	matches := func(q geo.Query) int {
		q.Limit = 1
		q.Offset = 1 // only the count
		page, err := d.Query(t.Context(), &model.Layer{}, q, func([]byte) error { return nil })
		if err != nil {
			t.Fatal(err)
		}
		return page.Matched
	}
	atSea, err := cql.ParseText("S_INTERSECTS(geometry,POINT(0.2 0.8))", cql.Schema{Geometry: "geometry", EPSG: geo.WGS84})
	if err != nil {
		t.Fatal(err)
	}
	onLand := geo.Query{BBox: &geo.BBox{MinX: 0.8, MinY: 0.2, MaxX: 0.9, MaxY: 0.3}}
	matches(onLand)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	if matches(onLand) != 1 || matches(geo.Query{Where: atSea}) != 0 {
		t.Error("land and sea are mixed up")
	}
	runtime.ReadMemStats(&after)
	if allocated := after.TotalAlloc - before.TotalAlloc; allocated > 8*vertices {
		t.Errorf("two further searches allocated %d bytes", allocated)
	}
}
