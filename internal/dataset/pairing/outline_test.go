package pairing

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/paulmach/orb"
	"github.com/paulmach/orb/planar"
)

func TestOutlineDistanceAgreesWithAFullSearch(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	walk := func() (orb.LineString, *shape) {
		line := orb.LineString{{10, 0}}
		for range 1 + random.IntN(400) {
			last := line[len(line)-1]
			line = append(line, orb.Point{last[0] + random.NormFloat64()/1000, last[1] + random.NormFloat64()/1000})
		}
		var s shape
		s.read(encode(map[string]any{"type": "LineString", "coordinates": line}))
		return line, &s
	}
	for range 50 {
		first, a := walk()
		second, b := walk()
		want := 0.0
		for _, lines := range [][2]orb.LineString{{first, second}, {second, first}} {
			for _, p := range lines[0] {
				want = max(want, planar.DistanceFrom(lines[1], p)*111_319.5)
			}
		}
		if got := outlineDistance(a, b); math.Abs(got-want) > 0.01 {
			t.Fatalf("got %f m, want %f m", got, want)
		}
	}
}
