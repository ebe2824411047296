package pairing

import (
	"fmt"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

// islands returns twelve points from 178.5° eastwards to -178.75°, followed by some more.
func islands(more ...[2]float64) Side {
	var places [][2]float64
	for i := range 12 {
		lon := 178.5 + float64(i)/4
		if lon > 180 {
			lon -= 360
		}
		places = append(places, [2]float64{lon, -17})
	}
	var features []feature
	for i, place := range append(places, more...) {
		features = append(features, feature{positions: [][2]float64{place}, values: map[string]any{"code": fmt.Sprint("A", i)}})
	}
	return export{noIDs: true}.side(features)
}

func TestOutliersOfALayerAcrossTheAntimeridian(t *testing.T) {
	for lon, want := range map[float64]bool{177: false, -177: false, 180: false, -180: false, 155: true, -155: true, 20: true} {
		after := islands([2]float64{lon, -17})
		if got := raises(t, model.SignOutliers, islands(), after); got != want {
			t.Errorf("a new island at %v°: got the sign: %t", lon, got)
		}
	}
}

func TestExtentOfASideAcrossTheAntimeridian(t *testing.T) {
	if got, _ := Extent(islands()); got.Left() != 178.5 || got.Right() != 181.25 {
		t.Errorf("got %v", got)
	}
}
