package index

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
)

// The larger file has more features than the locator can number, so it uses a higher level of the tree.
func TestLocatorDecidesAllButTheEdge(t *testing.T) {
	identity := func(x, y float64) (float64, float64) { return x, y }
	for _, count := range []int{2000, math.MaxUint16 + 2000} {
		r := rand.New(rand.NewPCG(1, 0))
		points := make([]orb.Point, count)
		features := make([]reader.Feature, count)
		for i := 1; i < count; i++ { // the first feature has no geometry
			points[i] = orb.Point{float64(r.IntN(36000)-18000) / 100, float64(r.IntN(10000)-5000) / 100}
			features[i].GeoJSON = fmt.Appendf(nil, `{"type":"Point","coordinates":[%v,%v]}`, points[i][0], points[i][1])
		}
		locator := indexOf(t, reader.Schema{}, features...).locator()
		east := box{100.1, -20.3, 180, 30.7}
		west := box{-180, -20.3, -60.9, 30.7}
		undecided := 0
		for i, point := range points {
			meets, certain := locator.meets(i, &area{parts: []box{east, west}})
			want := east.bound().Contains(point) || west.bound().Contains(point)
			if certain && (i == 0 || meets != want) {
				t.Fatalf("feature %d of %d at %v: %t, want %t", i, count, point, meets, want)
			}
			// The parts of an area in another CRS only surround it.
			if meets, _ := locator.meets(i, &area{parts: []box{east}, transform: identity}); meets {
				t.Fatalf("feature %d of %d meets an area in another CRS without a test of its geometry", i, count)
			}
			if !certain {
				undecided++
			}
		}
		if undecided > count/20 {
			t.Errorf("%d of %d features have to be read", undecided, count)
		}
	}
}
