package topology

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/paulmach/orb"
	"github.com/paulmach/orb/planar"

	"github.com/honua-io/honua-gitops/test/lib/tiles"
)

const testCell = 8

func rectangle(x0, y0, x1, y1 int32) Ring { return Ring{{x0, y0}, {x1, y0}, {x1, y1}, {x0, y1}} }

func closed(rings []Ring) (all []orb.Ring) {
	for _, ring := range rings {
		var points orb.Ring
		for _, p := range ring {
			points = append(points, orb.Point{float64(p.X), float64(p.Y)})
		}
		all = append(all, append(points, points[0]))
	}
	return all
}

func TestRepairYieldsTheExpectedRings(t *testing.T) {
	square := rectangle(0, 0, 10, 10)
	for name, test := range map[string]struct {
		shells, holes []Ring
		areas         string
	}{
		"bow tie":            {[]Ring{{{0, 0}, {10, 10}, {10, 0}, {0, 10}}}, nil, "[25 25]"},
		"line":               {[]Ring{{{0, 0}, {10, 0}, {5, 0}}}, nil, "[]"},
		"spike":              {[]Ring{{{0, 0}, {20, 0}, {10, 0}, {10, 10}, {0, 10}}}, nil, "[100]"},
		"twice around":       {[]Ring{slices.Concat(square, square)}, nil, "[100]"},
		"closed bay":         {[]Ring{slices.Concat(square, Ring{{0, 0}, {2, 4}, {4, 2}})}, nil, "[100 -6]"},
		"common side":        {[]Ring{square, rectangle(10, 2, 12, 4)}, nil, "[104]"},
		"common corner":      {[]Ring{square, rectangle(10, 10, 12, 12)}, nil, "[100 4]"},
		"nested shells":      {[]Ring{square, rectangle(2, 2, 4, 4)}, nil, "[100]"},
		"clipped hole":       {[]Ring{square}, []Ring{rectangle(0, 2, 2, 4)}, "[96]"},
		"hole without shell": {nil, []Ring{square}, "[100]"},
		"dividing hole":      {[]Ring{square}, []Ring{{{0, 5}, {5, 4}, {10, 5}, {5, 6}}}, "[45 45]"},
		"pond on an island": {
			[]Ring{square, rectangle(2, 2, 8, 8)}, []Ring{rectangle(3, 3, 4, 4), rectangle(1, 1, 9, 9)}, "[100 -64 36 -1]",
		},
	} {
		var r Repairer
		for i, ring := range slices.Concat(test.shells, test.holes) {
			r.Add(ring, i < len(test.shells))
		}
		rings := closed(r.Repair(testCell))
		var areas []float64
		for _, ring := range rings {
			areas = append(areas, planar.Area(ring))
		}
		if err := tiles.CheckRings(rings); err != nil || fmt.Sprint(areas) != test.areas {
			t.Errorf("%s: %v has the areas %v, want %s: %v", name, rings, areas, test.areas, err)
		}
	}
}

func TestRepairLeavesSoundRingsAlone(t *testing.T) {
	sliver := Ring{{20, 0}, {70, 0}, {220, 1}} // ordinary snap rounding would collapse it
	var r Repairer
	r.Add(sliver, true)
	r.Add(Ring{{0, 0}, {11, 10}, {10, 0}, {0, 13}}, true)
	if rings := r.Repair(testCell); len(rings) != 3 || !slices.Equal(rings[0], sliver) {
		t.Errorf("got %v", rings)
	}
}

func scribble(random *rand.Rand, vertices int, size int32) (ring Ring) {
	for range vertices {
		ring = append(ring, Point{random.Int32N(size) - size/2, random.Int32N(size) - size/2})
	}
	return slices.Compact(ring)
}

// expectSameInside compares random places that are further than a tolerance from the input's edges.
func expectSameInside(t *testing.T, random *rand.Rand, input, output []orb.Ring, tolerance float64) {
	t.Helper()
	for _, ring := range input {
		b := ring.Bound()
		for range 20 {
			at := orb.Point{b.Min[0] + random.Float64()*(b.Max[0]-b.Min[0]), b.Min[1] + random.Float64()*(b.Max[1]-b.Min[1])}
			differs := (tiles.Winding(input, at) != 0) != (tiles.Winding(output, at) == 1)
			if differs && planar.DistanceFrom(orb.Polygon(input), at) > tolerance {
				t.Fatalf("%v changes sides between %v and %v", at, input, output)
			}
		}
	}
}

// Small grids have every kind of coincidence.
func FuzzRepairIsValidAndKeepsTheInside(f *testing.F) {
	for seed := range uint64(30) {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, seed uint64) {
		random := rand.New(rand.NewPCG(seed, 1))
		var r Repairer
		for range 200 {
			r.Reset()
			size := []int32{3, 5, 8, 14, 30, 100, 32_000}[random.IntN(7)]
			for range 1 + random.IntN(4) {
				r.Add(scribble(random, 3+random.IntN(6), size), random.IntN(3) > 0)
			}
			input := closed(r.rings)
			output := closed(r.Repair(testCell))
			if err := tiles.CheckRings(output); err != nil {
				t.Fatalf("%v becomes %v: %v", input, output, err)
			}
			expectSameInside(t, random, input, output, math.Sqrt2/2)
		}
	})
}

func TestTangledRingIsRasterized(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var r Repairer
	r.Add(scribble(random, 5000, 300), true)
	r.Add(Ring{{200, 0}, {500, 30}, {300, 400}}, true)
	input := closed(r.rings)
	output := closed(r.Repair(testCell))
	if err := tiles.CheckRings(output); err != nil {
		t.Fatal(err)
	}
	for _, ring := range output {
		if ring[0][0] != ring[1][0] && ring[0][1] != ring[1][1] {
			t.Fatalf("millions of crossings were computed for %v", ring[:2])
		}
	}
	expectSameInside(t, random, input, output, testCell)
}
