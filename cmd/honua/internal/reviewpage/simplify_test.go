package reviewpage

import (
	"math"
	"testing"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo/geojson"
)

func TestLongStaircaseKeepsItsCorners(t *testing.T) {
	var ring orb.Ring
	for step := range 5000 {
		at := float64(step) / 10_000
		ring = append(ring, orb.Point{at, at}, orb.Point{at + 0.0001, at})
	}
	polygon := orb.MultiPolygon{{append(ring, orb.Point{0, 0.5}, ring[0])}}
	if _, found := thinLongPaths(polygon.Clone(), 1e-6); !found {
		t.Error("the ring is not simplified in pieces")
	}
	text := simplified(t.Context(), encode(polygon), 2000)
	got, err := geojson.Parse(text)
	if err != nil || len(text) > 2000 || got.GeoJSONType() != "MultiPolygon" || got.Bound() != polygon.Bound() {
		t.Errorf("got %s: %v", text, err)
	}
}

func TestExceedsEncodesOnlyUpToItsLimit(t *testing.T) {
	line := make(orb.LineString, 100_000) // six bytes for each position
	if size := 6*len(line) + 1; exceeds(line, size) || !exceeds(line, size-1) {
		t.Errorf("the coordinates do not take %d bytes", size)
	}
	line[len(line)/2][0] = math.NaN() // encoding this fails with another error
	if !exceeds(line, 10_000) {
		t.Error("the whole line was encoded")
	}
}
