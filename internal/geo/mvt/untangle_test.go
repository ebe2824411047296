package mvt

import (
	"slices"
	"testing"
)

// The loops of a ring are the same wherever it begins and whichever way it goes, also if its sides cross at a corner.
func TestUntangled(t *testing.T) {
	for name, test := range map[string]struct {
		ring  [][2]int64
		areas []int64
	}{
		"crosswise":                 {[][2]int64{{0, 0}, {100, 100}, {100, 0}, {0, 100}}, []int64{5000, 5000}},
		"crosswise with a corner":   {[][2]int64{{0, 0}, {50, 50}, {100, 100}, {100, 0}, {0, 100}}, []int64{5000, 5000}},
		"two corners in the middle": {[][2]int64{{0, 0}, {50, 50}, {100, 100}, {100, 0}, {50, 50}, {0, 100}}, []int64{5000, 5000}},
		"an arrow":                  {[][2]int64{{0, 0}, {100, 50}, {0, 100}, {40, 50}}, []int64{6000}},
		"crosswise and skew":        {[][2]int64{{0, 0}, {100, 100}, {70, 30}, {20, 80}}, []int64{2000, 3000}},
		"a line":                    {[][2]int64{{0, 0}, {100, 0}, {50, 0}, {20, 0}}, nil},
	} {
		for begin := range test.ring {
			ring := slices.Concat(test.ring[begin:], test.ring[:begin])
			for range 2 {
				var areas []int64
				for _, loop := range untangled(slices.Clone(ring)) {
					areas = append(areas, max(areaOf(loop), -areaOf(loop)))
				}
				slices.Sort(areas)
				if !slices.Equal(areas, test.areas) {
					t.Errorf("%s, %v: loops with the areas %v", name, ring, areas)
				}
				slices.Reverse(ring)
			}
		}
	}
}
