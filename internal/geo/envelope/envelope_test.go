package envelope_test

import (
	"testing"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo/envelope"
)

func TestExtentIsNarrowOnlyWithinAHemisphere(t *testing.T) {
	line := func(west, east float64) orb.LineString { return orb.LineString{{west, 1}, {east, 2}} }
	for name, test := range map[string]struct {
		geometry   orb.Geometry
		west, east float64
	}{
		"across Greenwich":          {orb.MultiPoint{{-5, 1}, {9, 2}}, -5, 9},
		"in the western hemisphere": {line(-120, -70), -120, -70},
		"on both sides":             {orb.MultiPoint{{177, 1}, {-178, 2}}, 177, 182},
		"cut":                       {orb.MultiLineString{line(179, 180), line(-180, -179)}, 179, 181},
		"written beyond 180":        {orb.Collection{line(170, 190), orb.Point{-160, 1}}, 170, 200},
		"exactly a hemisphere":      {orb.MultiPoint{{-90, 1}, {90, 2}}, -90, 90},
		"worldwide":                 {orb.MultiPoint{{-179, 1}, {-60, 1}, {60, 1}, {179, 2}}, -179, 179},
		"a band around the earth":   {line(-180, 180), -180, 180},
		"a long edge via Greenwich": {line(-100, 100), -100, 100},
	} {
		want := orb.Bound{Min: orb.Point{test.west, 1}, Max: orb.Point{test.east, 2}}
		if got := envelope.Of(test.geometry); got != want {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
	}
}

func TestEmptyGeometriesHaveNoExtent(t *testing.T) {
	var extent envelope.Builder
	extent.AddGeometry(nil)
	extent.AddGeometry(orb.MultiPolygon{{}})
	if box, found := extent.Bound(); found {
		t.Errorf("got %v", box)
	}
}
