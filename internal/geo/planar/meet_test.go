package planar

import (
	"math"
	"testing"

	"github.com/paulmach/orb"
	"github.com/paulmach/orb/project"
)

// A comparison stops soon after its request has ended.
func TestComparisonsEnd(t *testing.T) {
	var coast, zigzag orb.LineString
	for i := range 20_000 {
		coast = append(coast, orb.Point{5 + float64(i)/1e6, 5 + float64(i%2)/1e6})
	}
	for i := range 1000 {
		zigzag = append(zigzag, orb.Point{float64(i%2) * 10, float64(i%2) * 9}) // passes below
	}
	for _, geometry := range []orb.Geometry{coast, orb.MultiLineString{coast, coast}, orb.Polygon{orb.Ring(coast)}} {
		whole := 0
		asked := 0
		if meet(geometry, zigzag, func() bool { whole++; return false }) {
			t.Errorf("%s meets what it is apart from", geometry.GeoJSONType())
		}
		meet(geometry, zigzag, func() bool { asked++; return asked == 3 })
		if asked != 3 || whole < 100 {
			t.Errorf("%s: asked %d times after the end, %d times without one", geometry.GeoJSONType(), asked-3, whole)
		}
	}
}

func TestGeometriesWithoutAPlaceMeetNothing(t *testing.T) {
	inside := orb.Polygon{{{1, 1}, {2, 1}, {2, 2}, {1, 1}}}
	for _, wrong := range []float64{math.NaN(), math.Inf(1), math.Inf(-1)} {
		around := orb.Polygon{{{0, 0}, {10, 0}, {wrong, 10}, {0, 10}, {0, 0}}}
		for _, geometry := range []orb.Geometry{
			orb.Point{wrong, 1}, orb.MultiPoint{{1, 1}, {1, wrong}}, orb.LineString{{1, 1}, {wrong, wrong}},
			orb.MultiLineString{{{1, 1}, {wrong, 1}}}, around, orb.MultiPolygon{inside, around}, orb.Collection{inside, around},
		} {
			for _, area := range []orb.Geometry{orb.Point{1, 1}, inside, inside.Bound()} {
				if meet(geometry, area, func() bool { return false }) {
					t.Errorf("%v meets %v", geometry, area)
				}
			}
		}
	}
}

// In each case of these tests, one check alone decides, at least in one of the eight positions.

// turned returns a geometry in the eight positions into which a square around 3, 3 can be turned and mirrored.
func turned(geometry orb.Geometry) []orb.Geometry {
	var all []orb.Geometry
	for i := range 8 {
		all = append(all, project.Geometry(orb.Clone(geometry), func(p orb.Point) orb.Point {
			if i&1 > 0 {
				p[0] = 6 - p[0]
			}
			if i&2 > 0 {
				p[1] = 6 - p[1]
			}
			if i&4 > 0 {
				p[0], p[1] = p[1], p[0]
			}
			return p
		}))
	}
	return all
}

func goOn() bool { return false }

func meet(geometry, area orb.Geometry, ended func() bool) bool {
	return NewArea(area).Meets(geometry, ended)
}

// A geometry meets a box exactly if it meets the polygon with the same corners.
func TestWhatMeetsABox(t *testing.T) {
	box := orb.Bound{Min: orb.Point{2, 2}, Max: orb.Point{4, 4}}
	around := orb.Ring{{0, 0}, {6, 0}, {6, 6}, {0, 6}, {0, 0}}
	for name, test := range map[string]struct {
		geometry orb.Geometry
		meets    bool
	}{
		"a line through it":                   {orb.LineString{{1, 3}, {5, 3}}, true},
		"a line from corner to corner":        {orb.LineString{{1, 1}, {5, 5}}, true},
		"a line along its side":               {orb.LineString{{4, 0}, {4, 9}}, true},
		"a line whose last side is there":     {orb.LineString{{0, 0}, {0, 3}, {3, 3}}, true},
		"a line that goes on along its side":  {orb.LineString{{4, 5}, {4, 9}}, false},
		"a line that passes a corner":         {orb.LineString{{1, 3.5}, {3, 5.5}}, false},
		"a line that passes beside":           {orb.LineString{{1, 5}, {5, 5}}, false},
		"a line that ends before":             {orb.LineString{{5, 3}, {9, 3}}, false},
		"an area around it":                   {orb.Polygon{around}, true},
		"an area with it in a hole":           {orb.Polygon{around, {{1, 1}, {5, 1}, {5, 5}, {1, 5}, {1, 1}}}, false},
		"an area with it in a bay":            {orb.Polygon{{{0, 0}, {6, 0}, {6, 6}, {5, 6}, {5, 1}, {1, 1}, {1, 6}, {0, 6}, {0, 0}}}, false},
		"an area within it":                   {orb.Polygon{{{2.5, 2.5}, {3, 2.5}, {3, 3}, {2.5, 2.5}}}, true},
		"an area beside it, as high as it is": {orb.Polygon{{{5, 1}, {6, 3}, {5, 5}, {5, 1}}}, false},
		"an area without a ring":              {orb.Polygon{}, false},
		"a line without a position":           {orb.LineString{}, false},
	} {
		for i, geometry := range turned(test.geometry) {
			if meet(geometry, box, goOn) != test.meets || meet(geometry, box.ToPolygon(), goOn) != test.meets {
				t.Errorf("%s meets it in position %d: %t as a box, %t as a polygon", name, i, meet(geometry, box, goOn), meet(geometry, box.ToPolygon(), goOn))
			}
		}
	}
}

// Nothing is nowhere, also not at the place where longitude and latitude are 0.
func TestNothingMeetsNothing(t *testing.T) {
	around := orb.Bound{Min: orb.Point{-5, -5}, Max: orb.Point{5, 5}}.ToPolygon()
	for _, nothing := range []orb.Geometry{nil, orb.LineString{}, orb.Polygon{}, orb.Polygon{{}}} {
		if meet(nothing, around, goOn) {
			t.Errorf("%#v meets an area", nothing)
		}
	}
}

func TestLinesThatMeet(t *testing.T) {
	for name, test := range map[string]struct {
		line, other orb.LineString
		meet        bool
	}{
		"they cross":                          {orb.LineString{{0, 0}, {6, 6}}, orb.LineString{{0, 6}, {6, 0}}, true},
		"one ends on the other":               {orb.LineString{{0, 0}, {6, 0}}, orb.LineString{{3, 0}, {3, 6}}, true},
		"one ends before the other":           {orb.LineString{{0, 0}, {6, 6}}, orb.LineString{{4, 0}, {6, 4}}, false},
		"one points to the middle of another": {orb.LineString{{0, 0}, {2, 2}}, orb.LineString{{0, 6}, {6, 0}}, false},
		"a part follows, on the same line":    {orb.LineString{{0, 0}, {1, 0}}, orb.LineString{{2, 0}, {3, 0}, {3, 5}, {0, 5}}, false},
	} {
		others := turned(test.other)
		for i, line := range turned(test.line) {
			if meet(line, others[i], goOn) != test.meet || meet(others[i], line, goOn) != test.meet {
				t.Errorf("%s: in position %d they meet: %t", name, i, !test.meet)
			}
		}
	}
}
