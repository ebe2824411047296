package mvt

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/test/lib/tiles"
)

// atPixel returns a position in the tile of the whole world.
func atPixel(x, y float64) orb.Point { return orb.Point{x*pixel*unit - edge, edge - y*pixel*unit} }

func box(x, y, width, height float64) orb.Polygon {
	return orb.Polygon{{atPixel(x, y), atPixel(x+width, y), atPixel(x+width, y+height), atPixel(x, y+height), atPixel(x, y)}}
}

func circle(x, y, radius float64, vertices int) (ring orb.Ring) {
	for i := range vertices + 1 {
		sin, cos := math.Sincos(2 * math.Pi * float64(i%vertices) / float64(vertices))
		ring = append(ring, atPixel(x+radius*cos, y+radius*sin))
	}
	return ring
}

// newTestBuilder returns a builder whose features have their key as id, and a value of so many bytes.
func newTestBuilder(area geo.Tile, valueBytes int) *Builder {
	return NewBuilder(area, Source{Describe: func(tile *Tile, key uint64, _ any) any {
		tile.Tag("text", fmt.Sprintf("%0*d", valueBytes, key))
		return int64(key)
	}})
}

func encoded(t *testing.T, b *Builder) []byte {
	t.Helper()
	tile, err := b.Bytes(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return tile
}

func drawn(t *testing.T, b *Builder) []tiles.Feature {
	t.Helper()
	tile := encoded(t, b)
	if len(tile) > budget+100 {
		t.Errorf("the tile has %d bytes", len(tile))
	}
	return tiles.Decode(t, tile).Features
}

func expectPainted(t *testing.T, features []tiles.Feature, want float64) {
	t.Helper()
	if got := tiles.Render(features).Painted; math.Abs(got-want) > 0.1*want {
		t.Errorf("%d features paint %.1f pixels, want %.1f", len(features), got, want)
	}
}

func TestTileDoesNotDependOnTheOrderOfRows(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var all []orb.Geometry
	for range 10_000 {
		x := 540*random.Float64() - 14
		y := 540*random.Float64() - 14
		size := math.Exp(random.NormFloat64())
		all = append(all, orb.MultiPoint{atPixel(x, y), atPixel(y, x)}, orb.LineString{atPixel(x, y), atPixel(x+size, y-size)},
			orb.MultiPolygon{box(x, y, size, 1), box(y, x, 1, 2*size)}, box(x, y, size, 1))
	}
	shuffled := func() []byte {
		b := newTestBuilder(geo.Tile{}, 10)
		for _, i := range random.Perm(len(all)) {
			b.Add(uint64(i), all[i])
		}
		return encoded(t, b)
	}
	first := shuffled()
	second := shuffled()
	if len(first) == 0 || !bytes.Equal(first, second) {
		t.Errorf("%d bytes, and other %d", len(first), len(second))
	}
}

func TestOnlyTilesOverTheBudgetAreGeneralised(t *testing.T) {
	for name, test := range map[string]struct {
		count, valueBytes int
		columns           map[string]bool
		complete          bool
	}{
		"just below":            {count: 1000, valueBytes: 510, complete: true},
		"just above":            {count: 1000, valueBytes: 530},
		"without the long text": {count: maxFeatures, valueBytes: 530, columns: map[string]bool{}, complete: true},
		"too many":              {count: maxFeatures + 1, columns: map[string]bool{}},
	} {
		b := newTestBuilder(geo.Tile{Columns: test.columns}, test.valueBytes)
		for i := range test.count {
			b.Add(uint64(i), box(float64(i%100*3), float64(i/100*3), 3, 3))
		}
		features := drawn(t, b)
		if (len(features) == test.count) != test.complete {
			t.Errorf("%s: %d of %d features", name, len(features), test.count)
		}
		expectPainted(t, features, float64(9*test.count))
	}
}

// One field in each block covers as much as its fifty gardens, so half of the map has its colour.
func TestRepresentativesAreWeightedByArea(t *testing.T) {
	b := newTestBuilder(geo.Tile{}, 1)
	for block := range 2500 {
		x := float64(block % 50 * 2)
		y := float64(block / 50 * 2)
		b.Add(uint64(100*block), box(x, y, 2, 1))
		for garden := range 50 {
			b.Add(uint64(100*block+1+garden), box(x+float64(garden)/25, y+1, 1.0/25, 1))
		}
	}
	expectPainted(t, slices.DeleteFunc(drawn(t, b), func(f tiles.Feature) bool { return f.ID%100 != 0 }), 5000)
}

func TestDissolvedPolygonsKeepTheirAreaAndPlace(t *testing.T) {
	b := newTestBuilder(geo.Tile{}, 1)
	for half := range 2 {
		var parts orb.MultiPolygon
		for i := range 200 * 200 {
			parts = append(parts, box(float64(half*256+i%200), float64(i/200), 0.5, 0.5))
		}
		b.Add(uint64(half), parts)
	}
	features := drawn(t, b)
	for half := range 2 {
		expectPainted(t, features[half:half+1], 10_000)
		for _, ring := range features[half].Paths {
			if int(ring[0][0]+2*pixel)/(Extent/2) != half {
				t.Fatalf("feature %d has a ring at %v", half, ring[0])
			}
		}
	}
}

func TestMergedPolygonsKeepTheirHoles(t *testing.T) {
	b := newTestBuilder(geo.Tile{}, 1)
	for i := range 150 * 150 {
		x := float64(i % 150 * 3)
		y := float64(i / 150 * 3)
		b.Add(uint64(i), append(box(x, y, 3, 3), box(x+0.5, y+0.5, 2, 2)...))
	}
	expectPainted(t, drawn(t, b), 150*150*5)
}

func TestIsolatedFeatureGetsAPixel(t *testing.T) {
	for _, neighbours := range []int{100, 20_000} {
		for _, lone := range []orb.Geometry{box(400.5, 400.5, 1e-6, 1e-6), box(400, 400, 0.3, 0.3), orb.LineString{atPixel(400, 400), atPixel(400.01, 400)}} {
			b := newTestBuilder(geo.Tile{}, 1)
			b.Add(0, lone)
			for i := range neighbours {
				b.Add(uint64(i+1), box(float64(i%10), float64(i/10)/10, 1, 0.1))
			}
			first := drawn(t, b)[:1]
			if painted := tiles.Render(first).Painted; first[0].ID != 0 || painted < 1 || painted > 2 {
				t.Errorf("beside %d features: %v", neighbours, first)
			}
		}
	}
}

// The side streets are connected only through the main roads, which are too long to be merged.
func TestMergedStreetsJoinLongRoads(t *testing.T) {
	b := newTestBuilder(geo.Tile{}, 400)
	key := uint64(0)
	add := func(x0, y0, x1, y1 float64) {
		key++
		b.Add(key, orb.LineString{atPixel(x0, y0), atPixel(x1, y1)})
	}
	add(2.5, 0, 2.5, 500)
	for y := 3.5; y < 480; y += 25 {
		add(2.5, y, 500, y)
		for x := 11.5; x < 500; x += 11 {
			for step := range 14 {
				add(x, y+float64(step), x, y+float64(step+1))
			}
		}
	}
	features := tiles.Decode(t, encoded(t, b)).Features
	if r := tiles.Render(features); r.Connected != 1 || r.Painted < 20_000 || len(features) == int(key) {
		t.Errorf("%d features paint %.0f pixels, of which %.3f are connected", len(features), r.Painted, r.Connected)
	}
}

func TestOneOversizedValueDoesNotGeneraliseTheTile(t *testing.T) {
	b := NewBuilder(geo.Tile{}, Source{Describe: func(tile *Tile, key uint64, _ any) any {
		if key == 0 {
			tile.Tag("report", strings.Repeat("x", 2*budget))
		}
		return nil
	}})
	for i := range 100 {
		b.AddPoints(uint64(i), atPixel(float64(i), 9))
	}
	if features := tiles.Decode(t, encoded(t, b)).Features; len(features) != 100 {
		t.Errorf("%d features", len(features))
	}
}

func TestOutlineDrawsLikeTheWholeGeometry(t *testing.T) {
	polygon := orb.Polygon{circle(256, 256, 200, 5000), circle(224, 224, 80, 3000)}
	for _, geometry := range []orb.Geometry{polygon, orb.LineString(polygon[0][:4097])} {
		outline := NewOutline(geometry)
		total := 0.0
		for i := range 64 {
			area := geo.Tile{Matrix: 3, Row: i / 8, Column: i % 8}
			whole := newTestBuilder(area, 1)
			culled := newTestBuilder(area, 1)
			whole.Add(1, geometry)
			culled.AddOutline(1, outline)
			features := drawn(t, culled)
			got := tiles.Render(features).Painted
			want := tiles.Render(drawn(t, whole)).Painted
			inHole := area.Row == 3 && area.Column == 3
			if math.Abs(got-want) > 50 || (inHole && len(features) > 0) {
				t.Errorf("%s in tile %d: %d features paint %.0f pixels, want %.0f", geometry.GeoJSONType(), i, len(features), got, want)
			}
			total += got / 64
		}
		if want := math.Pi * (200*200 - 80*80); geometry.Dimensions() == 2 && math.Abs(total-want) > want/1000 {
			t.Errorf("the tiles have the area %.0f, want %.0f", total, want)
		}
	}
}

func TestInteriorTileProjectsFewVertices(t *testing.T) {
	b := newTestBuilder(geo.Tile{Matrix: 8, Row: 100, Column: 100}, 1)
	b.AddOutline(1, NewOutline(orb.Polygon{circle(256, 256, 200, 200_000)}))
	if len(b.points) > 100 {
		t.Errorf("%d vertices", len(b.points))
	}
	expectPainted(t, drawn(t, b), Pixels*Pixels)
}

func TestSimplificationKeepsNarrowPolygons(t *testing.T) {
	var river orb.Ring // half a unit wide on average
	for i := range 100 {
		river = append(river, orb.Point{float64(10 * i), float64(i % 2)})
	}
	river = append(river, orb.Point{1000, 0}, orb.Point{0, 0})
	if area := math.Abs(ringArea(new(simplifier).simplify(typePolygon, river, 4))); math.Abs(area-500) > 15 {
		t.Errorf("the area is %.0f", area)
	}
}

func TestInterpolatedProjectionIsAccurate(t *testing.T) {
	toMercator, _ := projection.Between(geo.WGS84, geo.WebMercator)
	for zoom := range geo.TileMatrices {
		area := geo.Tile{Matrix: zoom} // the northernmost row is the most distorted
		p := newProjector(area, Source{Degrees: true})
		for share := -0.001; share < 1.001; share += 0.0003 {
			latitude := p.view.Min[1] + share*(p.view.Max[1]-p.view.Min[1])
			_, north := toMercator(0, latitude)
			want := math.Ldexp((edge-north)/unit, zoom)
			if got := p.append(nil, []orb.Point{{-180, latitude}}, 0)[0]; math.Abs(got[0])+math.Abs(got[1]-want) > 0.05 {
				t.Fatalf("zoom %d, latitude %f: %v, want %f", zoom, latitude, got, want)
			}
		}
	}
}

func FuzzBuilderAcceptsAnyCoordinates(f *testing.F) {
	for _, x := range []float64{0, -8, 520, 1e300, math.Inf(1), math.NaN()} {
		f.Add(x, 520.0, 3.0, x)
	}
	f.Fuzz(func(t *testing.T, x0, y0, x1, y1 float64) {
		ring := orb.Ring{atPixel(x0, y0), atPixel(x1, y1), atPixel(x1, y0), atPixel(y1, x0)}
		for _, threshold := range []float64{0, 2 * span} {
			b := newTestBuilder(geo.Tile{}, 1)
			b.threshold = threshold
			for i, geometry := range []orb.Geometry{
				orb.Polygon{ring, nil, ring[:1]}, orb.Polygon{nil, ring}, orb.Polygon{}, orb.LineString(ring), orb.MultiPoint(ring), nil,
			} {
				b.Add(uint64(i), geometry)
			}
			for _, feature := range drawn(t, b) {
				for _, at := range slices.Concat(feature.Paths...) {
					if min(at[0], at[1]) < -buffer-pixel || max(at[0], at[1]) > Extent+buffer+pixel {
						t.Fatalf("%v is outside the tile", feature)
					}
				}
			}
		}
	})
}
