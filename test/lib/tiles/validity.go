package tiles

import (
	"fmt"

	"github.com/paulmach/orb"
)

// Rings returns the closed rings of a polygon feature.
func (f Feature) Rings() []orb.Ring {
	rings := make([]orb.Ring, len(f.Paths))
	for i, path := range f.Paths {
		rings[i] = pointsOf(path)
	}
	return rings
}

// Polygons groups rings as clients do: each ring with a positive area starts a polygon.
func Polygons(rings []orb.Ring) (polygons orb.MultiPolygon) {
	for _, ring := range rings {
		if len(polygons) == 0 || ring.Orientation() == orb.CCW {
			polygons = append(polygons, nil)
		}
		polygons[len(polygons)-1] = append(polygons[len(polygons)-1], ring)
	}
	return polygons
}

func side(a, b, c orb.Point) float64 { return (b[0]-a[0])*(c[1]-a[1]) - (b[1]-a[1])*(c[0]-a[0]) }

// Winding returns how often closed rings go around a position.
func Winding(rings []orb.Ring, at orb.Point) (turns int) {
	for _, ring := range rings {
		for i, to := range ring[1:] {
			from := ring[i]
			if from[1] <= at[1] && at[1] < to[1] && side(from, to, at) > 0 {
				turns++
			}
			if to[1] <= at[1] && at[1] < from[1] && side(from, to, at) < 0 {
				turns--
			}
		}
	}
	return turns
}

// CheckRings checks by brute force that closed rings are simple, meet only at common vertices, and are nested properly.
// The system tests also ask GEOS.
func CheckRings(rings []orb.Ring) error {
	for _, polygon := range Polygons(rings) {
		for _, ring := range polygon {
			seen := map[orb.Point]bool{}
			for i, to := range ring[1:] {
				if seen[to] {
					return fmt.Errorf("a ring touches itself at %v", to)
				}
				seen[to] = true
				if err := checkEdge(ring[i], to, polygon, rings); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

func checkEdge(a, b orb.Point, own, all []orb.Ring) error {
	beside := func(share float64) orb.Point {
		return orb.Point{(a[0]+b[0])/2 - share*(b[1]-a[1]), (a[1]+b[1])/2 + share*(b[0]-a[0])}
	}
	const near = 1e-10
	if Winding(own, beside(near)) != 1 || Winding(all, beside(near)) != 1 || Winding(all, beside(-near)) != 0 {
		return fmt.Errorf("the edge from %v to %v does not separate its polygon from the outside", a, b)
	}
	for _, ring := range all {
		for i, d := range ring[1:] {
			c := ring[i]
			crosses := side(a, b, c)*side(a, b, d) < 0 && side(c, d, a)*side(c, d, b) < 0
			touches := side(a, b, c) == 0 && c != a && c != b && a.Bound().Extend(b).Contains(c)
			if crosses || touches {
				return fmt.Errorf("the edge from %v to %v meets that from %v to %v", a, b, c, d)
			}
		}
	}
	return nil
}
