package mvt

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/paulmach/orb"
	"github.com/paulmach/orb/planar"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/test/lib/tiles"
)

func FuzzVisiblePolygonsKeepTheirIDsAndValues(f *testing.F) {
	for seed := range uint64(16) {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, seed uint64) {
		random := rand.New(rand.NewPCG(seed, 1))
		count := []int{400, 2000, 6000, 20_000}[seed%4]
		names := make([]string, min([]int{1, 6, 40, 120}[seed/4%4], 300_000/count))
		for i := range names {
			names[i] = fmt.Sprint("c", i)
		}
		valueOf := func(key uint64, column int) float64 { return float64(key) + float64(column)/1000 }
		b := NewBuilder(geo.Tile{}, Source{Describe: func(tile *Tile, key uint64, _ any) any {
			for i, name := range names {
				tile.Tag(name, valueOf(key, i))
			}
			return int64(key)
		}})
		typical := 1 + 24*random.Float64()
		spread := 50 + 400*random.Float64()
		visible := map[uint64]orb.Bound{}
		for key := range uint64(count) {
			x := math.Floor(spread * random.Float64())
			y := math.Floor(spread * random.Float64())
			size := min(60, math.Ceil(typical*math.Exp(random.NormFloat64())))
			b.Add(key, box(x, y, size, size))
			if size > 8 || (size > 4 && count <= 5000) {
				visible[key] = orb.Bound{Min: orb.Point{8 * x, 8 * y}, Max: orb.Point{8 * (x + size), 8 * (y + size)}}
			}
		}
		for _, feature := range tiles.Decode(t, encoded(t, b)).Features {
			rings := feature.Rings()
			if err := tiles.CheckRings(rings); err != nil {
				t.Fatalf("feature %d: %v", feature.ID, err)
			}
			for i, name := range names {
				if feature.Tags[name] != valueOf(feature.ID, i) {
					t.Fatalf("feature %d has the values %v", feature.ID, feature.Tags)
				}
			}
			if len(rings) == 1 && rings[0].Bound() == visible[feature.ID] {
				delete(visible, feature.ID)
			}
		}
		if len(visible) > 0 {
			t.Errorf("%d of %d polygons with %d columns are missing or redrawn", len(visible), count, len(names))
		}
	})
}

// Ids say nothing about places, so rounding must even out among neighbours and not among features with similar ids.
func TestEvenDensityIsDrawnEvenly(t *testing.T) {
	// in pixels
	const (
		side       = 512
		regionSide = 32
	)
	const buildingArea = 0.375 // every 2 by 2 pixels
	b := newTestBuilder(geo.Tile{}, 100)
	for i, key := range rand.New(rand.NewPCG(1, 1)).Perm(side * side / 4) {
		x := float64(i % (side / 2) * 2)
		y := float64(i / (side / 2) * 2)
		b.Add(uint64(key), box(x+0.25, y+0.25, 0.5, buildingArea/0.5))
	}
	var painted [side / regionSide][side / regionSide]float64
	for _, f := range drawn(t, b) {
		for _, ring := range f.Rings() {
			centre := ring.Bound().Center()
			painted[int(centre[1])/pixel/regionSide][int(centre[0])/pixel/regionSide] += planar.Area(ring) / pixelArea
		}
	}
	const want = buildingArea * regionSide * regionSide / 4
	for y, row := range &painted {
		for x, got := range row {
			if math.Abs(got-want) > 0.1*want {
				t.Fatalf("region %d, %d has %.1f pixels, not %.1f", x, y, got, want)
			}
		}
	}
}

func TestLargestColumnsAreOmittedBeyondTheLimits(t *testing.T) {
	for name, test := range map[string]struct {
		reportBytes int
		size        float64
		columns     map[string]bool
		omitted     []string
	}{
		"over the budget":       {reportBytes: 19_000, size: 10},
		"over the limit":        {reportBytes: 21_000, size: 10, omitted: []string{"report"}},
		"over the memory":       {reportBytes: 100_000, size: 10, omitted: []string{"report"}},
		"merged":                {reportBytes: 100_000, size: 1, omitted: []string{"report"}},
		"large but not desired": {reportBytes: 100_000, size: 10, columns: map[string]bool{"name": true}},
	} {
		t.Run(name, func(t *testing.T) {
			var omitted []string
			var current uint64
			report := strings.Repeat("x", test.reportBytes)
			b := NewBuilder(geo.Tile{Columns: test.columns, Omitted: func(names []string) { omitted = names }}, Source{
				Retain: func() (any, int) { return fmt.Sprint(current), test.reportBytes },
				Describe: func(tile *Tile, key uint64, record any) any {
					tile.Tag("report", fmt.Sprint(record, report))
					tile.Tag("name", record)
					return int64(key)
				},
			})
			for current = range uint64(400) {
				x := float64(current % 20 * 24)
				y := float64(current / 20 * 24)
				b.Add(current, orb.MultiPolygon{box(x, y, test.size, 1), box(x, y+2, test.size, 1)})
			}
			if held := heldBytes(b, test.reportBytes); held > 32<<20 {
				t.Errorf("records take %d bytes", held)
			}
			features := tiles.Decode(t, encoded(t, b)).Features
			if len(features) != 400 || !slices.Equal(omitted, test.omitted) {
				t.Fatalf("%d features without %v", len(features), omitted)
			}
			wantReport := test.omitted == nil && test.columns == nil
			for _, f := range features {
				if f.Tags["name"] != fmt.Sprint(f.ID) || (f.Tags["report"] != nil) != wantReport {
					t.Fatalf("feature %d has the values %.20v", f.ID, f.Tags)
				}
			}
		})
	}
}

func heldBytes(b *Builder, recordBytes int) (total int) {
	sizes := map[any]int{}
	for record := range b.Records {
		sizes[record] = recordBytes
		if compact, ok := record.(*compactRecord); ok {
			sizes[record] = len(compact.tags)
		}
	}
	for _, size := range sizes {
		total += size
	}
	return total
}

func TestDissolvedFeatureKeepsALongValue(t *testing.T) {
	const valueBytes = 50_000
	b := newTestBuilder(geo.Tile{}, valueBytes)
	b.source.Retain = func() (any, int) { return "record", valueBytes }
	b.threshold = firstThreshold
	var parts orb.MultiPolygon
	for i := range 60 * 60 {
		parts = append(parts, box(float64(i%60*8), float64(i/60*8), 1, 1))
	}
	b.Add(1, parts)
	if features := drawn(t, b); len(features) != 1 || len(features[0].Tags) != 1 {
		t.Errorf("%d features without %v", len(features), b.omitted)
	}
}

func TestGeometryBeyondTheMemoryLimit(t *testing.T) {
	ring := circle(100, 100, 6, 60)
	filled := func(geometry orb.Geometry) *Builder {
		b := newTestBuilder(geo.Tile{}, 1)
		for key := range uint64(70_000) {
			b.Add(key, geometry)
		}
		if len(b.unmerged.parts) > 65_000 {
			t.Errorf("%d parts are retained", len(b.unmerged.parts))
		}
		return b
	}
	if _, err := filled(orb.Polygon{ring}).Bytes(t.Context()); !errors.Is(err, ErrTooDense) {
		t.Errorf("polygons: got %v, want a refusal", err)
	}
	if r := tiles.Render(drawn(t, filled(orb.LineString(ring)))); r.Connected != 1 {
		t.Errorf("%.2f of the lines are connected", r.Connected)
	}
}

func TestClippedAndRoundedPolygonsAreValid(t *testing.T) {
	ring := func(pixels ...float64) (points orb.Ring) {
		for at := range slices.Chunk(pixels, 2) {
			points = append(points, atPixel(at[0], at[1]))
		}
		return append(points, points[0])
	}
	for name, test := range map[string]struct {
		geometry orb.Geometry
		painted  float64
	}{
		"cut U":         {orb.Polygon{ring(10, 10, 10, 20, -20, 20, -20, 30, 10, 30, 10, 40, -30, 40, -30, 10)}, 200},
		"cut hole":      {append(box(-30, 0, 60, 30), box(-10, 10, 20, 10)...), 800},
		"narrow inlet":  {orb.Polygon{ring(0, 0, 20, 0, 20, 20, 10.01, 20, 10.01, 5, 10, 5, 10, 20, 0, 20)}, 400},
		"narrow strait": {orb.MultiPolygon{box(0, 0, 10, 10), box(10.01, 0, 10, 10)}, 200},
	} {
		b := newTestBuilder(geo.Tile{}, 1)
		b.Add(1, test.geometry)
		features := drawn(t, b)
		if err := tiles.CheckRings(features[0].Rings()); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		expectPainted(t, features, test.painted)
	}
}
