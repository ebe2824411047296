package mvt

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo"
)

// The result is the same as if the spots were doubled step by step.
func TestOnePerSpot(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	order := func(a, b Small) int { return cmp.Or(cmp.Compare(a.Hash, b.Hash), cmp.Compare(a.Key, b.Key)) }
	for _, test := range []struct {
		count, limit int
		wide, high   int64
	}{{0, 1, 1, 1}, {1, 1, 1, 1}, {500, 500, 900, 900}, {500, 100, 900, 900}, {500, 100, 900, 2}, {500, 3, 5, 900}, {500, 1, 900, 900}} {
		all := make([]Small, test.count)
		pixels := make([][2]int64, test.count)
		for i := range all {
			pixels[i] = [2]int64{random.Int64N(test.wide), random.Int64N(test.high) - test.high/2}
			all[i] = Small{Place: MortonCode(pixels[i][0], pixels[i][1]), Hash: random.Uint32N(50), Key: uint64(i)}
		}
		var want []Small
		for doubled := 0; ; doubled++ {
			first := map[[2]uint32]Small{}
			for _, one := range all {
				pixel := pixels[one.Key]
				spot := [2]uint32{uint32(pixel[0]) >> ((doubled + 1) / 2), uint32(pixel[1]) >> (doubled / 2)}
				if known, taken := first[spot]; !taken || order(one, known) < 0 {
					first[spot] = one
				}
			}
			if len(first) > test.limit {
				continue
			}
			for _, one := range first {
				want = append(want, one)
			}
			break
		}
		got := OnePerSpot(InMortonOrder(slices.Clone(all)), test.limit)
		slices.SortFunc(got, order)
		slices.SortFunc(want, order)
		if !slices.Equal(got, want) {
			t.Errorf("%+v: %d features, not %d", test, len(got), len(want))
		}
	}
}

// A long wall and a high tower are larger than a pixel, so a crowded tile shows them as well.
func TestCrowdKeepsWhatIsLargeInOneDirection(t *testing.T) {
	crowd := NewCrowd(geo.Tile{Limit: 1})
	pixel := 2 * edge / Pixels
	boxes := map[uint64]orb.Bound{
		1: {Max: orb.Point{3 * pixel, 0}},
		2: {Max: orb.Point{0, 3 * pixel}},
		3: {},
		4: {Max: orb.Point{pixel / 2, pixel / 2}},
	}
	for key := range uint64(4) {
		if small := crowd.Add(key+1, boxes[key+1]); small != (key >= 2) {
			t.Errorf("%d is small: %v", key+1, small)
		}
	}
	if chosen := crowd.Choose(); len(chosen) != 1 {
		t.Errorf("%d small features are shown", len(chosen))
	}
	shown := 0
	for key, box := range boxes {
		if crowd.Has(key, box) {
			shown++
		}
	}
	if shown != 3 || !crowd.Has(1, boxes[1]) || !crowd.Has(2, boxes[2]) {
		t.Errorf("%d features are shown", shown)
	}
}
