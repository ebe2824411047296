package shapefile

import (
	"cmp"
	"errors"
	"math"
	"slices"
)

// stepsPerPosition limits the work of nestRings, which could otherwise grow with the square of a shape's size.
const stepsPerPosition = 10_000

var errRings = errors.New("its shape has too many rings within each other; split it, or convert the file to a GeoPackage")

// nestRings finds the outer rings of a polygon and their holes. The format lists rings in any order: outer ones clockwise, and
// holes the other way. Some programs write all of them reversed, so the largest ring, which is no hole, tells the direction.
func (c *converter) nestRings() error {
	c.shells = c.shells[:0]
	if len(c.spans) == 1 {
		c.shells = append(c.shells, 0)
		return nil
	}
	largest := 0.0
	for i := range c.spans {
		c.measure(&c.spans[i])
		if math.Abs(c.spans[i].area) > math.Abs(largest) {
			largest = c.spans[i].area
		}
	}
	var holes, around []int
	for i := range c.spans {
		if c.spans[i].area*largest > 0 {
			c.shells = append(c.shells, i)
		} else {
			holes = append(holes, i)
		}
	}
	bySize := c.shells
	slices.SortStableFunc(bySize, func(a, b int) int { return cmp.Compare(math.Abs(c.spans[a].area), math.Abs(c.spans[b].area)) })
	steps := stepsPerPosition * int64(len(c.xy)/16)
	for _, i := range holes {
		hole := &c.spans[i]
		around = around[:0]
		steps -= int64(len(bySize))
		for _, shell := range bySize {
			if bound := c.spans[shell].bound; bound.Contains(hole.bound.Min) && bound.Contains(hole.bound.Max) {
				around = append(around, shell)
			}
		}
		// With thousands of lakes in one coast, the last ring that can have a hole is believed to have it.
		found := slices.IndexFunc(around, func(shell int) bool {
			return (len(holes) > 100 && shell == around[len(around)-1]) || c.contains(&c.spans[shell], hole, &steps)
		})
		switch {
		case steps < 0:
			return errRings
		case found < 0: // an island in the wrong direction
			c.shells = append(c.shells, i)
		default:
			c.spans[around[found]].holes = append(c.spans[around[found]].holes, i)
		}
	}
	slices.Sort(c.shells)
	return nil
}

func (c *converter) measure(ring *span) {
	origin := pointAt(c.xy, ring.begin)
	previous := origin
	ring.bound = origin.Bound()
	for i := ring.begin + 1; i < ring.end; i++ {
		p := pointAt(c.xy, i)
		ring.area += float64((p[0]-origin[0])*(previous[1]-origin[1])) - float64((previous[0]-origin[0])*(p[1]-origin[1]))
		ring.bound = ring.bound.Extend(p)
		previous = p
	}
}

// contains reports whether a ring is within another. A hole may touch its outer ring, so two of three positions decide. The
// conversions keep processors from fusing operations, so that all nodes get the same result.
func (c *converter) contains(shell, hole *span, steps *int64) bool {
	votes := 0
	for third := range 3 {
		*steps -= int64(shell.end - shell.begin)
		p := pointAt(c.xy, hole.begin+third*(hole.end-hole.begin)/3)
		a := pointAt(c.xy, shell.end-1)
		inside := false
		for i := shell.begin; i < shell.end; i++ {
			b := pointAt(c.xy, i)
			if b == p {
				inside = true
				break
			}
			if (a[1] > p[1]) != (b[1] > p[1]) && p[0] < a[0]+float64((p[1]-a[1])/(b[1]-a[1])*(b[0]-a[0])) {
				inside = !inside
			}
			a = b
		}
		if inside {
			votes++
		}
	}
	return votes >= 2
}
