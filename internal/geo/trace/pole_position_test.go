package trace

import (
	"math"
	"testing"
)

func TestPositionBesideThePoleKeepsItsLongitude(t *testing.T) {
	const metresPerDegree = 111_000
	polar := tracer{transform: func(x, y float64) (lon, lat float64) {
		return math.Atan2(x, -y) * 180 / math.Pi, 90 - math.Hypot(x, y)/metresPerDegree
	}}
	for metres, want := range map[float64]bool{0: true, 0.5: false, 1000: false} {
		if got := polar.isPole(position{0, metres}); got != want {
			t.Errorf("%v m from the pole: isPole is %t", metres, got)
		}
	}
}
