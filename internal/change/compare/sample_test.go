package compare

import (
	"testing"

	"github.com/honua-io/honua-gitops/internal/dataset/pairing"
)

func TestFirstPositionOfAGeometry(t *testing.T) {
	for geometry, want := range map[string]bool{
		`{"type":"LineString","coordinates":[[7.5,-47],[8,48]]}`: true, `{"type":"Point","coordinates":[7.5]}`: false, `{"type":"Point","coordinates":[]}`: false, `null`: false,
	} {
		if lon, lat, has := firstPosition([]byte(geometry)); has != want || (has && (lon != 7.5 || lat != -47)) {
			t.Errorf("%s: %g, %g, %t", geometry, lon, lat, has)
		}
	}
}

func TestThinnedSampleBeginsWithTheLargestChanges(t *testing.T) {
	const count = 5 * maxDifferences
	var moved sample
	for i := range count { // all on one spot
		moved.add(pairing.Difference{After: i}, placement{size: float64(1 + i*7919%count)})
	}
	all := share(maxDifferences, &moved)
	for i, one := range all[:maxLargest] {
		if one.size != float64(count-i) || len(all) > maxDifferences {
			t.Fatalf("feature %d of %d moves by %v m", i, len(all), one.size)
		}
	}
}
