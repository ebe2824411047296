package pairing

import (
	"fmt"
	"math/rand/v2"
	"testing"
)

func TestNamedFeaturesStayPairedWhenAllMove(t *testing.T) {
	for _, perCluster := range []int{10, 500} {
		scatter := func(seed uint64) Side {
			random := rand.New(rand.NewPCG(seed, 0))
			var features []feature
			for i := range 1000 {
				x := 4 + float64(i/perCluster)/100 + random.Float64()/2500
				y := 51 + random.Float64()/2500
				values := map[string]any{"name": fmt.Sprint("Site ", i), "year": 2000 + i%20, "x": fmt.Sprint(x), "y": fmt.Sprint(y)}
				features = append(features, feature{positions: [][2]float64{{x, y}}, values: values})
			}
			return export{noIDs: true}.side(features)
		}
		result, err := Compare(t.Context(), scatter(1), scatter(2))
		if err != nil {
			t.Fatal(err)
		}
		if c := result.Change; c.Removed+c.Columns.Changed["name"] != 0 {
			t.Errorf("clusters of %d: %s", perCluster, c)
		}
	}
}
