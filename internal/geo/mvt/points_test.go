package mvt

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
)

// The points of a tile are those that Crowd chooses from all points in its area, and stay on the levels below.
func TestPointsOfATile(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	type place struct{ east, north float64 }
	var all []place
	for range 5000 {
		all = append(all, place{random.Float64() - 0.5, random.Float64() - 0.5}, place{0.1 + random.Float64()/1000, -0.2 + random.Float64()/1000})
	}
	all = append(all, place{0, 0}, place{-0.5, 0.25}, place{0.25, 0}, place{0.5, 0.1}) // on the sides of pixels
	hash := func(i int) uint32 { return Hash(uint64(i)) >> 8 }
	var points Points
	points.Grow(len(all))
	for i, at := range all {
		points.Add(at.east, at.north, hash(i), uint32(i))
	}
	points.Add(0, 0.5, 0, 0) // the pole is not on the map
	points.Sort()
	const limit = 300
	above := map[[3]int]map[uint32]bool{}
	for matrix := range 5 {
		for number := range 1 << (2 * matrix) {
			tile := geo.Tile{Matrix: matrix, Row: number >> matrix, Column: number & (1<<matrix - 1), Limit: limit}
			box := tile.Box(Margin)
			var found []Small
			turn := geo.WorldWidth(geo.WebMercator)
			for i, at := range all {
				x := at.east * turn
				y := at.north * turn
				if x >= box.MinX && x < box.MaxX && y >= box.MinY && y < box.MaxY {
					found = append(found, Small{Place: MortonCodeIn(tile, at.east, at.north), Hash: hash(i), Key: uint64(i)})
				}
			}
			if len(found) > limit {
				found = OnePerSpot(InMortonOrder(found), limit)
			}
			want := map[uint32]bool{}
			got := map[uint32]bool{}
			for _, one := range found {
				want[uint32(one.Key)] = true
			}
			order := []uint32{}
			chosen, count := points.Choose(tile)
			for point, at := range chosen {
				got[point.Value] = true
				order = append(order, point.Value)
				x := at[0]/turn - all[point.Value].east
				y := at[1]/turn - all[point.Value].north
				if max(x, -x, y, -y) > 1e-9 {
					t.Fatalf("the point %d is elsewhere: %v", point.Value, at)
				}
			}
			if !maps.Equal(want, got) || count != len(got) || !slices.IsSorted(order) {
				t.Errorf("%+v: %d points, not %d", tile, len(got), len(want))
			}
			for value := range above[[3]int{matrix - 1, tile.Row / 2, tile.Column / 2}] {
				if at := all[value]; tile.Box(0).MinX <= at.east*turn && at.east*turn < tile.Box(0).MaxX && tile.Box(0).MinY <= at.north*turn && at.north*turn < tile.Box(0).MaxY && !got[value] {
					t.Errorf("%+v lacks the point %d, which the level above shows", tile, value)
				}
			}
			above[[3]int{matrix, tile.Row, tile.Column}] = got
		}
	}
}

// A block of flats is one place on every map.
func TestManyPointsAtOnePlace(t *testing.T) {
	var points Points
	for i := range 100 {
		points.Add(0.1, 0.1, uint32(99-i), uint32(i))
	}
	points.Sort()
	for matrix := range FinestMatrix + 1 {
		at := int(0.6 * float64(int(1)<<matrix))
		tile := geo.Tile{Matrix: matrix, Row: int(0.4 * float64(int(1)<<matrix)), Column: at, Limit: 10}
		if chosen, count := points.Choose(tile); count != 1 {
			t.Errorf("%+v has %d of the points", tile, count)
		} else {
			for point := range chosen {
				if point.Value != 99 {
					t.Errorf("%+v has the point %d", tile, point.Value)
				}
			}
		}
	}
}

// A search ends when its caller has enough.
func TestSearchEnds(t *testing.T) {
	var points Points
	for i := range 100 {
		points.Add(float64(i)/100-0.5, 0.1, 0, 0)
	}
	points.Sort()
	found := 0
	points.search(squareOf(geo.Tile{Matrix: 1}), func(int) bool { // the next quarter of the map has points, too
		found++
		return found < 40
	})
	if found != 40 {
		t.Errorf("it found %d points", found)
	}
}
