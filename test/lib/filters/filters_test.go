package filters_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/test/lib/filters"
)

func selected(t *testing.T, source registry.Source, q geo.Query) string {
	t.Helper()
	var ids []string
	page, err := source.Query(t.Context(), filters.Layer(), q, func(feature []byte) error {
		var f struct{ ID int }
		err := json.Unmarshal(feature, &f)
		ids = append(ids, strconv.Itoa(f.ID))
		return err
	})
	if err != nil || page.Matched != len(ids) {
		t.Errorf("%+v, %v", page, err)
	}
	return strings.Join(ids, " ")
}

func TestEverySourceUnderstandsFiltersAlike(t *testing.T) {
	all := filters.Sources(t, filters.Rows())
	for _, test := range filters.Cases() {
		where, err := cql.ParseText(test.Text, filters.Schema())
		if err != nil {
			t.Errorf("%s: %v", test.Text, err)
			continue
		}
		asked := []*cql.Filter{where}
		if test.JSON != "" {
			fromJSON, err := cql.ParseJSON(test.JSON, filters.Schema())
			if err != nil {
				t.Errorf("%s: %v", test.JSON, err)
				continue
			}
			asked = append(asked, fromJSON)
		}
		for name, source := range all {
			for i, where := range asked {
				if got := selected(t, source, geo.Query{Limit: 100, Where: where}); got != test.IDs {
					t.Errorf("%s: %s (%d): %q, want %q", name, test.Text, i, got, test.IDs)
				}
			}
		}
	}
}

// The system tests compare more filters, and also test PostGIS.
func TestEverySourceAnswersRandomFiltersAlike(t *testing.T) {
	r := rand.New(rand.NewPCG(21, 65))
	all := filters.Sources(t, filters.RandomRows(r, 30))
	some := 0
	for range 2000 {
		text := filters.Random(r, 3).CQL2
		where, err := cql.ParseText(text, filters.Schema())
		if err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		want := selected(t, all["places.geojson"], geo.Query{Limit: 100, Where: where})
		if want != "" {
			some++
		}
		for _, name := range []string{"places.gpkg", "places.sqlite"} {
			if got := selected(t, all[name], geo.Query{Limit: 100, Where: where}); got != want {
				t.Fatalf("%s: %s: %q, GeoJSON %q", name, text, got, want)
			}
		}
	}
	if some < 1000 {
		t.Errorf("only %d filters select anything", some)
	}
}

// impatient is a context that ends after its Err method was called a certain
// number of times.
type impatient struct {
	context.Context
	end   context.CancelFunc
	looks atomic.Int64
}

func (c *impatient) Err() error {
	if c.looks.Add(-1) == 0 {
		c.end()
	}
	return c.Context.Err()
}

// A filter stops when its request has ended, even within a single feature.
func TestFiltersEndWithTheirRequest(t *testing.T) {
	var coast, zigzag []string
	for i := range 50_000 {
		coast = append(coast, fmt.Sprintf("%v %v", 5+float64(i)/1e6, 5+float64(i%2)/1e6))
	}
	coast = append(coast, "10 20") // so that the coast's box, which reaches the zigzag, does not decide
	for i := range 2000 {
		zigzag = append(zigzag, []string{"0 0", "10 9"}[i%2])
	}
	row := filters.Row{ID: 1, Name: "coast", Shape: "LINESTRING(" + strings.Join(coast, ",") + ")"}
	for name, source := range filters.Sources(t, []filters.Row{row}) {
		ctx, cancel := context.WithCancel(t.Context())
		asking := &impatient{Context: ctx, end: cancel}
		asking.looks.Store(100) // more than a feature and its page need without the comparison
		where := filters.Parsed(t, "NOT S_INTERSECTS(geom,LINESTRING("+strings.Join(zigzag, ",")+"))")
		_, err := source.Query(asking, filters.Layer(), geo.Query{Limit: 1, Where: where}, func([]byte) error { return nil })
		if !errors.Is(err, context.Canceled) {
			t.Errorf("%s: %v, with %d looks left", name, err, asking.looks.Load())
		}
		cancel()
	}
}

func TestEverySourceSortsAlike(t *testing.T) {
	for name, source := range filters.Sources(t, filters.Rows()) {
		filters.CheckOrders(t, name, source)
	}
}

// A cursor belongs to one order. With another order, or without one, it is an
// error.
func TestCursorsFitTheirOrder(t *testing.T) {
	sorted := filters.Order{By: "-share"}.Keys()
	for name, source := range filters.Sources(t, filters.Rows()) {
		query := func(q geo.Query) (geo.Page, error) {
			return source.Query(t.Context(), filters.Layer(), q, func([]byte) error { return nil })
		}
		page, err := query(geo.Query{Limit: 2, Sort: sorted})
		if err != nil || page.Next == nil {
			t.Fatal(name, err)
		}
		for _, q := range []geo.Query{
			{Limit: 2, From: page.Next}, {Limit: 2, From: page.Next, Sort: filters.Order{By: "+share"}.Keys()},
			{Limit: 2, From: page.Next, Sort: filters.Order{By: "-share,+name"}.Keys()},
			{Limit: 2, From: &geo.Cursor{Key: page.Next.Key, Value: "x"}, Sort: sorted},
			{Limit: 2, From: &geo.Cursor{Key: page.Next.Key, Value: `["x","y"]`}, Sort: sorted},
			{Limit: 2, From: &geo.Cursor{Key: page.Next.Key, Value: `["1"]`}, Sort: sorted},
		} {
			if _, err := query(q); !errors.Is(err, geo.ErrCursor) {
				t.Errorf("%s: %+v: %v", name, q, err)
			}
		}
	}
}

func TestEverySourceGoesAroundTheEarth(t *testing.T) {
	for name, source := range filters.Sources(t, filters.Pacific()) {
		filters.CheckAround(t, name, source, filters.Layer())
	}
	const china = 4490 // its coordinates are practically those of WGS 84
	layer := filters.Layer()
	layer.SRID = china
	filters.CheckAround(t, "a GeoPackage in another system", filters.GeoPackage(t, filters.Pacific(), china), layer)
}

// New Zealand's system goes on beyond the antimeridian, to the Chatham Islands. They are on the map where GDAL shows them, and an area
// across the antimeridian is cut there.
func TestSystemsThatCrossTheAntimeridian(t *testing.T) {
	const zealand = 2193
	rows := filters.Zealand(t, zealand)
	layer := filters.Layer()
	cut := [2]float64{-180, 180}
	filters.CheckZealand(t, "GeoJSON", filters.Written(t, "places.geojson", strings.Replace(filters.GeoJSON(t, rows), "{",
		`{"crs":{"type":"name","properties":{"name":"EPSG:2193"}},`, 1)), layer, cut)
	layer.SRID = zealand
	filters.CheckZealand(t, "GeoPackage", filters.GeoPackage(t, rows, zealand), layer, cut)
	filters.CheckZealand(t, "SQLite", filters.Sources(t, rows)["places.sqlite"], layer, cut)
}

// The datum rules of 0.4.0 have no transformation of NAD83 for the Bering Sea. The coordinates are GDAL's.
func TestFilesOnTheNodesReachWesternAlaska(t *testing.T) {
	rows := []filters.Row{{ID: 1, Name: "Adak", Shape: "POINT(-1537400 472441)"}}
	layer := filters.Layer()
	layer.SRID = 3338
	text := strings.Replace(filters.GeoJSON(t, rows), "{", `{"crs":{"type":"name","properties":{"name":"EPSG:3338"}},`, 1)
	for name, source := range map[string]registry.Source{
		"GeoJSON": filters.Written(t, "places.geojson", text), "GeoPackage": filters.GeoPackage(t, rows, layer.SRID),
	} {
		written, err := source.Get(t.Context(), layer, "1", geo.CRS{})
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		var feature struct {
			Geometry struct{ Coordinates [2]float64 }
		}
		err = json.Unmarshal(written, &feature)
		if at := feature.Geometry.Coordinates; err != nil || math.Hypot(at[0]+176.65, at[1]-51.88) > 1e-4 {
			t.Errorf("%s: got %s, %v", name, written, err)
		}
	}
}

func TestEverySourceHasANarrowExtentInThePacific(t *testing.T) {
	for name, source := range filters.Sources(t, filters.Fiji()) {
		filters.CheckExtent(t, name, source, filters.Layer(), 177, -178)
	}
	worldwide := append(filters.Fiji(), filters.Row{ID: 4, Shape: "LINESTRING(-100 0,100 0)"})
	for name, source := range filters.Sources(t, worldwide) {
		filters.CheckExtent(t, name, source, filters.Layer(), -180, 180)
	}
}

// Reading a geometry allocates, so the allocations tell how many parcels a filter reads.
func TestPolygonFilterReadsOnlyParcelsOnItsEdge(t *testing.T) {
	const side = 100
	var rows []filters.Row
	for i := range side * side {
		x := float64(i%side) / 10
		y := float64(i/side) / 10
		shape := fmt.Sprintf("POLYGON((%[1]v %[2]v,%[3]v %[2]v,%[3]v %[4]v,%[1]v %[2]v))", x+0.02, y+0.02, x+0.08, y+0.08)
		rows = append(rows, filters.Row{ID: i + 1, Shape: shape})
	}
	source := filters.Written(t, "places.geojson", filters.GeoJSON(t, rows))
	defer source.Close()
	// The diagonal passes through the parcels whose column and row add up to 99.
	const (
		triangle = "S_INTERSECTS(geom,POLYGON((0 0,%v 0,0 %[1]v,0 0)))"
		below    = side * (side + 1) / 2
	)
	for prefix, want := range map[string]int{"": below, "NOT": side*side - below} {
		run := 0.0
		allocations := testing.AllocsPerRun(1, func() {
			run++ // an index remembers the count of an equal filter
			q := geo.Query{Limit: 1, Where: filters.Parsed(t, prefix+" "+fmt.Sprintf(triangle, 10+run/1000))}
			if page, err := source.Query(t.Context(), filters.Layer(), q, func([]byte) error { return nil }); err != nil || page.Matched != want {
				t.Errorf("%s %s: %d match, want %d: %v", prefix, triangle, page.Matched, want, err)
			}
		})
		if allocations > 20*side {
			t.Errorf("%s %s: %v allocations for %d parcels on the edge", prefix, triangle, allocations, side)
		}
	}
}
