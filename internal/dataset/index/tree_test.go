package index

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/geo/planar"
)

func treeOf(t *testing.T, boxes []box) *tree {
	t.Helper()
	var file bytes.Buffer
	w := NewWriter(&file, Options{})
	for _, b := range boxes {
		w.store(&reader.Feature{}, nil, nil, b)
	}
	closeErr := w.Close()
	index, err := Load(file.Bytes())
	if err != nil || closeErr != nil {
		t.Fatal(err, closeErr)
	}
	return &index.tree
}

func TestTreeFindsWhatAScanFinds(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	for _, n := range []int{0, 1, 15, 16, 17, 300, 5000} {
		boxes := make([]box, n)
		for i := range boxes {
			x := random.Float64()*360 - 180
			y := random.Float64()*180 - 90
			boxes[i] = box{x, y, x + random.Float64(), y + random.Float64()}
			if i%7 == 3 {
				boxes[i] = nowhere()
			}
		}
		tree := treeOf(t, boxes)
		for round := range 100 {
			x := random.Float64()*360 - 180
			y := random.Float64()*180 - 90
			area := box{x, y, x + random.Float64()*90, y + random.Float64()*90}
			if round >= 50 && n > 0 { // it touches a box, or misses it by less than the tree's rounding
				b := boxes[random.IntN(n)]
				area = box{b.maxX + float64(round%2)*1e-11, b.minY, b.maxX + 1, b.maxY}
			}
			var want, got []uint32
			for i, b := range boxes {
				if b.meets(area) {
					want = append(want, uint32(i))
				}
			}
			tree.search(area, func(item uint32, _ bool) { got = append(got, item) })
			slices.Sort(got)
			if !slices.Equal(got, want) {
				t.Fatalf("n=%d: found %d, want %d", n, len(got), len(want))
			}
		}
	}
}

// The grid has 80 × 80 squares with sides of 0.5 degrees, one at each pair of whole coordinates.
func TestTreeReadsOnlyBoxesOnTheBoundary(t *testing.T) {
	var grid []box
	for x := range 80 {
		for y := range 80 {
			grid = append(grid, box{float64(x), float64(y), float64(x) + 0.5, float64(y) + 0.5})
		}
	}
	tree := treeOf(t, grid)
	read := 0
	found := 0
	exact := tree.exact
	tree.exact = func(item uint32) box {
		read++
		return exact(item)
	}
	count := func(uint32, bool) { found++ }

	tree.search(box{10.25, 10.25, 19.25, 19.25}, count)
	if found != 10*10 || read != 10*10-8*8 {
		t.Errorf("a box: found %d squares, and read %d", found, read)
	}

	read = 0
	found = 0
	belowDiagonal := orb.Polygon{{{-1, -1}, {81, -1}, {81, 81}, {-1, -1}}}
	tree.searchWithin(planar.NewArea(belowDiagonal), count)
	if found != 80*81/2 || read != 80 {
		t.Errorf("a triangle: found %d squares, and read %d", found, read)
	}
}

func TestBoxesThatMeet(t *testing.T) {
	area := box{0, 0, 10, 10}
	for b, want := range map[box]struct{ meets, inside bool }{
		{1, 1, 2, 2}: {true, true}, {0, 0, 10, 10}: {true, true},
		{-1, 1, 2, 2}: {true, false}, {1, -1, 2, 2}: {true, false}, {1, 1, 11, 2}: {true, false}, {1, 1, 2, 11}: {true, false},
		{-2, 1, -1, 2}: {}, {11, 1, 12, 2}: {}, {1, -2, 2, -1}: {}, {1, 11, 2, 12}: {},
	} {
		if b.meets(area) != want.meets || b.inside(area) != want.inside {
			t.Errorf("%v meets: %t, is inside: %t", b, b.meets(area), b.inside(area))
		}
	}
}
