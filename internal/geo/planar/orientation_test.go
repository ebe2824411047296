package planar

import (
	"math"
	"math/big"
	"math/rand/v2"
	"testing"

	"github.com/paulmach/orb"
)

func rationalOrientation(a, b, c orb.Point) int {
	minus := func(x, y float64) *big.Rat {
		return new(big.Rat).Sub(new(big.Rat).SetFloat64(x), new(big.Rat).SetFloat64(y))
	}
	left := new(big.Rat).Mul(minus(b[0], a[0]), minus(c[1], a[1]))
	return left.Cmp(new(big.Rat).Mul(minus(b[1], a[1]), minus(c[0], a[0])))
}

// The third point is on the line, but for rounding. Around 0, differences of coordinates are rounded too.
func TestOrientationOfAlmostCollinearPoints(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	signs := map[int]int{}
	for range 5000 {
		origin := []float64{0, 7, 5e6}[random.IntN(3)]
		size := math.Pow(10, float64(random.IntN(6)-4))
		point := func() orb.Point {
			return orb.Point{origin + size*random.NormFloat64(), origin + size*random.NormFloat64()}
		}
		a := point()
		b := point()
		share := float64(random.IntN(9)) / 4
		c := orb.Point{a[0] + share*(b[0]-a[0]), a[1] + share*(b[1]-a[1])}
		want := rationalOrientation(a, b, c)
		signs[want]++
		if got := orientation(a, b, c); got != want {
			t.Fatalf("%v, %v, %v: %d, want %d", a, b, c, got, want)
		}
		if got, exact := nearbyOrientation(a, b, c); exact && got != want {
			t.Fatalf("%v, %v, %v: nearby %d, want %d", a, b, c, got, want)
		}
	}
	if min(signs[-1], signs[0], signs[1]) < 500 {
		t.Errorf("too few cases of some sign: %v", signs)
	}
}

func TestPointOnASideAllocatesNothing(t *testing.T) {
	allocations := testing.AllocsPerRun(10, func() {
		if orientation(orb.Point{7, 50}, orb.Point{7.5, 50.25}, orb.Point{7.25, 50.125}) != 0 {
			t.Error("the point is not on the line")
		}
	})
	if allocations > 0 {
		t.Errorf("%v allocations", allocations)
	}
}
