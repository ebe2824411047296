package datachange

import "testing"

func TestExtentsMeetAcrossTheAntimeridian(t *testing.T) {
	fiji := []float64{177, -19, 182, -16}
	for west, leaves := range map[float64]bool{178: false, -179: false, -170: true, 20: true} {
		other := []float64{west, -18, west + 0.5, -17}
		for _, pair := range [][2][]float64{{fiji, other}, {other, fiji}} {
			change := Summary{After: new(1), Columns: &ColumnChanges{}, ExtentBefore: pair[0], ExtentAfter: pair[1]}
			if got := change.leavesExtent(); got != leaves {
				t.Errorf("%v: got %t", pair, got)
			}
		}
	}
}
