package index

import (
	"bytes"
	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestTreeFindsWhatAScanFinds(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	for _, n := range []int{0, 1, 15, 16, 17, 300, 5000} {
		boxes := make([]box, n)
		for i := range boxes {
			x, y := random.Float64()*360-180, random.Float64()*180-90
			boxes[i] = box{x, y, x + random.Float64(), y + random.Float64()}
			if i%7 == 3 {
				boxes[i] = nowhere()
			}
		}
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
		for round := range 100 {
			x, y := random.Float64()*360-180, random.Float64()*180-90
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
			index.tree.search(area, func(item uint32, _ bool) { got = append(got, item) })
			slices.Sort(got)
			if !slices.Equal(got, want) {
				t.Fatalf("n=%d: found %d, want %d", n, len(got), len(want))
			}
		}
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
