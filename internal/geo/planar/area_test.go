package planar

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/paulmach/orb"
	"github.com/paulmach/orb/planar"
)

// gridLine returns a random walk on a small grid, so that many positions lie exactly on the sides of another one.
func gridLine(random *rand.Rand, positions, step int) orb.LineString {
	at := orb.Point{float64(random.IntN(20)), float64(random.IntN(20))}
	line := orb.LineString{at}
	for len(line) < positions {
		at[0] += float64(random.IntN(2*step+1) - step)
		at[1] += float64(random.IntN(2*step+1) - step)
		line = append(line, at)
	}
	return line
}

func gridGeometry(random *rand.Rand, positions, step int) orb.Geometry {
	line := gridLine(random, 3+random.IntN(positions), step)
	switch random.IntN(4) {
	case 0:
		return line[0]
	case 1:
		return line
	}
	return orb.Polygon{orb.Ring(append(line, line[0]))}
}

// meetsByAllPairs compares every side with every side, and leaves the rest to the library.
func meetsByAllPairs(a, b orb.Geometry) bool {
	first := linesOf(a)[0]
	second := linesOf(b)[0]
	for i := 1; i < len(first); i++ {
		for j := 1; j < len(second); j++ {
			one := side{first[i-1], first[i]}
			other := side{second[j-1], second[j]}
			if one.bound().Intersects(other.bound()) && one.crosses(&other) {
				return true
			}
		}
	}
	surrounds := func(geometry orb.Geometry, p orb.Point) bool {
		polygon, isPolygon := geometry.(orb.Polygon)
		return isPolygon && planar.PolygonContains(polygon, p)
	}
	return surrounds(a, second[0]) || surrounds(b, first[0])
}

func TestAreaAgainstAllPairs(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	relations := map[Relation]int{}
	for range 400 {
		geometry := gridGeometry(random, 60, 6)
		area := NewArea(geometry)
		for range 50 {
			feature := gridGeometry(random, 2, 1)
			want := meetsByAllPairs(feature, geometry)
			if area.Meets(feature, goOn) != want {
				t.Fatalf("%v meets %v: %t", feature, geometry, !want)
			}
			relation := area.Locate(feature.Bound())
			relations[relation]++
			if relation != Undecided && (relation == Inside) != want {
				t.Fatalf("the box of %v has the relation %d to %v", feature, relation, geometry)
			}
		}
	}
	if min(relations[Inside], relations[Outside], relations[Undecided]) < 500 {
		t.Errorf("too few boxes of some relation: %v", relations)
	}
}

// The box around a long diagonal covers half of the features, which are nevertheless far from it.
func TestBoxesBesideADiagonalAreDecided(t *testing.T) {
	for i, triangle := range turned(orb.Polygon{{{0, 0}, {6, 0}, {6, 6}, {0, 0}}}) {
		for want, box := range map[Relation]orb.LineString{Inside: {{4, 1}, {5, 2}}, Outside: {{1, 4}, {2, 5}}, Undecided: {{3, 2}, {4, 3}}} {
			if got := NewArea(triangle).Locate(turned(box)[i].Bound()); got != want {
				t.Errorf("in position %d, the relation is %d, want %d", i, got, want)
			}
		}
	}
}

func TestComparisonReadsOnlyNearbySides(t *testing.T) {
	const vertices = 20_000
	var circle orb.Ring
	for i := range vertices + 1 {
		sin, cos := math.Sincos(2 * math.Pi * float64(i%vertices) / vertices)
		circle = append(circle, orb.Point{cos, sin})
	}
	c := &comparison{area: NewArea(orb.Polygon{circle}), ended: goOn}
	justOutside := orb.LineString{{0.7072, 0.7072}, {0.7073, 0.7071}}
	if c.meets(justOutside) || c.pairs > 4*leafSides {
		t.Errorf("%d pairs of sides were compared", c.pairs)
	}
}

// An invalid polygon is limited to the box of its outer ring.
func TestHoleOutsideItsPolygonIsNotInside(t *testing.T) {
	shell := orb.Bound{Max: orb.Point{2, 2}}.ToRing()
	hole := orb.Bound{Min: orb.Point{1, 3}, Max: orb.Point{9, 9}}.ToRing()
	area := NewArea(orb.Polygon{shell, hole})
	if feature := (orb.Point{5, 5}); area.Meets(feature, goOn) || area.Locate(feature.Bound()) != Outside {
		t.Error("a point in the hole meets the area")
	}
}
