package planar

import (
	"testing"

	"github.com/paulmach/orb"
)

// A map of the world shows what crosses the antimeridian at both of its edges, and everything else once.
func TestCopiesAroundTheEarth(t *testing.T) {
	world := orb.Bound{Min: orb.Point{-180, -90}, Max: orb.Point{180, 90}}
	for name, test := range map[string]struct {
		line   orb.LineString
		box    orb.Bound
		copies int
	}{
		"Fiji on a map of the world":  {orb.LineString{{177, -17}, {182, -17}}, world, 2},
		"Paris on a map of the world": {orb.LineString{{2, 48}, {3, 49}}, world, 1},
		"Fiji in the west":            {orb.LineString{{181, -17}, {182, -17}}, orb.Bound{Min: orb.Point{-180, -90}, Max: orb.Point{-170, 90}}, 1},
		"Fiji in Europe":              {orb.LineString{{177, -17}, {182, -17}}, orb.Bound{Min: orb.Point{-10, 30}, Max: orb.Point{30, 70}}, 0},
	} {
		copies := 0
		switch shown := Around(test.line, 360, test.box).(type) {
		case orb.Collection:
			copies = len(shown)
		case orb.LineString:
			copies = 1
		}
		if copies != test.copies {
			t.Errorf("%s is there %d times", name, copies)
		}
	}
}
