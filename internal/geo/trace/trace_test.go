package trace_test

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/paulmach/orb"
	"github.com/paulmach/orb/encoding/wkt"
	"github.com/paulmach/orb/planar"

	"github.com/honua-io/honua-gitops/internal/geo/geojson"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/geo/trace"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// star returns a jagged ring whose vertices are one to three radii from a centre. They lie on a grid, so that some are on
// the antimeridian or the pole.
func star(random *rand.Rand, x, y, radius float64) (ring orb.Ring) {
	const (
		corners = 8
		grid    = 50e3
	)
	for i := range corners {
		sin, cos := math.Sincos(2 * math.Pi * float64(i) / corners)
		r := radius * (1 + 2*random.Float64())
		ring = append(ring, orb.Point{grid * math.Round((x+r*cos)/grid), grid * math.Round((y+r*sin)/grid)})
	}
	ring = append(ring, ring[0])
	if random.IntN(2) == 0 {
		ring.Reverse()
	}
	return ring
}

func TestTracedPolygonContainsTheSamePoints(t *testing.T) {
	seed.Run(t, 500, func(t *testing.T, random *rand.Rand) {
		srid := seed.Pick(random, 3031, 3413, 3995, 6931, 6932, 3338, 3832)
		x := 3e5 * random.NormFloat64()
		y := 3e5 * random.NormFloat64()
		if srid == 3338 {
			x = -175e4
			y = 57e4
		}
		if srid == 3832 {
			x += 334e4
		}
		projected := orb.Polygon{star(random, x, y, 4e5), star(random, x, y, 1e5)}
		text, _ := json.Marshal(map[string]any{"type": "Polygon", "coordinates": projected})
		rules := projection.Rules{}.Extrapolating()
		toWGS84, _ := rules.Between(srid, 4326)
		traced, err := geojson.Parse(trace.Geometry(text, toWGS84, model.NewestDialect))
		if err != nil {
			t.Fatal(err)
		}
		parts, _ := traced.(orb.MultiPolygon)
		if one, ok := traced.(orb.Polygon); ok {
			parts = orb.MultiPolygon{one}
		}
		for range 100 {
			p := orb.Point{x + 5e5*random.NormFloat64(), y + 5e5*random.NormFloat64()}
			lon, lat := toWGS84(p[0], p[1])
			got := planar.MultiPolygonContains(parts, orb.Point{math.Remainder(lon, 360), lat})
			if got != planar.PolygonContains(projected, p) && planar.DistanceFrom(projected, p) > 300 {
				t.Fatalf("EPSG:%d: %s contains %v: %t", srid, text, p, got)
			}
		}
	})
}

func TestEdgeAroundAWorldMapStaysAsItIs(t *testing.T) {
	const world = `{"type":"Polygon","coordinates":[[[-180,-90,7],[180,-90,7],[180,90,8],[-180,90,8],[-180,-90,7]]]}`
	if got := trace.Geometry([]byte(world), func(x, y float64) (float64, float64) { return x, y }, model.NewestDialect); string(got) != world {
		t.Errorf("got %s", got)
	}
}

func TestShapesAreCutAtTheAntimeridian(t *testing.T) {
	for name, test := range map[string]struct{ shape, want string }{
		"a line":               {"LINESTRING(178 0,182 4)", "MULTILINESTRING((178 0,180 2),(-180 2,-178 4))"},
		"a line from it":       {"LINESTRING(180 0,181 0,179 2)", "MULTILINESTRING((-180 0,-179 0,-180 1),(180 1,179 2))"},
		"a rounding error":     {"POLYGON((179 0,180.000001 0,180 1,179 0))", "POLYGON((179 0,180 0,180 1,179 0))"},
		"a polygon close by":   {"POLYGON((179.9995 0,180 0,180 1,179.9995 0))", "POLYGON((179.9995 0,180 0,180 1,179.9995 0))"},
		"a self-crossing ring": {"POLYGON((170 0,181 9,181 0,170 30,170 0))", "POLYGON((170 0,181 9,181 0,170 30,170 0))"},
		"an edge along it": {
			"POLYGON((179 1,180 1,180 0,181 2,179 2,179 1))",
			"MULTIPOLYGON(((-180 0,-179 2,-180 2,-180 0)),((180 2,179 2,179 1,180 1,180 2)))",
		},
	} {
		shape, err := wkt.Unmarshal(test.shape)
		if err != nil {
			t.Fatal(err)
		}
		text, _ := json.Marshal(map[string]any{"type": shape.GeoJSONType(), "coordinates": shape})
		traced := trace.Geometry(text, func(x, y float64) (float64, float64) { return x, y }, model.NewestDialect)
		if got, err := geojson.Parse(traced); err != nil || wkt.MarshalString(got) != test.want {
			t.Errorf("%s: got %s, %v", name, traced, err)
		}
	}
}

func TestResultGrowsWithTheInput(t *testing.T) {
	toWGS84, _ := projection.Between(3031, 4326)
	line := fmt.Appendf(nil, `{"type":"LineString","coordinates":[%s[1,1]]}`, strings.Repeat("[-4e6,1e6],[4e6,1e6],", 2000))
	if got := len(trace.Geometry(line, toWGS84, model.NewestDialect)); got == 0 || got > 50*len(line) {
		t.Errorf("%d bytes become %d", len(line), got)
	}
}

func FuzzGeometry(f *testing.F) {
	for _, rings := range []string{"", "[]", "[[0,0],[0,0],[0,0],[0,0]]", "[[-9,-9,1],[9,-9],[0,9],[-9,-9,1]],[[0,0],[1,1],[1e300,0],[0,0]]"} {
		f.Add(rings)
	}
	toWGS84, _ := projection.Between(6932, 4326)
	f.Fuzz(func(t *testing.T, rings string) {
		text, err := json.Marshal(json.RawMessage(`{"type":"Polygon","coordinates":[` + rings + `]}`))
		if err != nil {
			return
		}
		if _, err := geojson.Parse(text); err != nil {
			return
		}
		if traced := trace.Geometry(text, toWGS84, model.NewestDialect); traced != nil && !json.Valid(traced) {
			t.Errorf("got %s", traced)
		}
	})
}
