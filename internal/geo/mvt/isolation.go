package mvt

import (
	"math"

	"github.com/paulmach/orb"
)

// pixelArea is the area of a pixel in square units.
const pixelArea = pixel * pixel

// isolation finds the polygons that would be invisible: those that cover less than a pixel together with all others within a
// few pixels. Only they are enlarged, because enlarging every small polygon would paint a suburb solid.
type isolation struct {
	squares  grid
	areas    []float32
	enlarged map[int]orb.Point // by square
}

func newIsolation() *isolation {
	squares := newGrid(pixelSizeBits + 2)
	return &isolation{squares: squares, areas: make([]float32, squares.len()), enlarged: map[int]orb.Point{}}
}

func (i *isolation) add(at orb.Point, area float64) { i.areas[i.squares.indexOf(at)] += float32(area) }

// claim reports whether a polygon is to be drawn as a pixel. Polygons that are close together share one.
func (i *isolation) claim(at orb.Point) bool {
	const nearby = 4 * pixel
	square := i.squares.indexOf(at)
	area := i.areas[square]
	if _, taken := i.enlarged[square]; taken || area >= pixelArea {
		return false
	}
	for neighbour := range i.squares.neighbours(square) {
		area += i.areas[neighbour]
		other, enlarged := i.enlarged[neighbour]
		if area >= pixelArea || (enlarged && math.Hypot(other[0]-at[0], other[1]-at[1]) < nearby) {
			return false
		}
	}
	i.enlarged[square] = at
	return true
}
