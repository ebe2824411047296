package mvt

import (
	"iter"

	"github.com/paulmach/orb"
)

const (
	// span is the width in units of a tile with its buffer, and spanPixels the same in pixels.
	span       = Extent + 2*buffer
	spanPixels = span / pixel

	// These are sizes in units, as powers of two.
	pixelSizeBits = 3
	firstCellBits = pixelSizeBits + 1
	lastCellBits  = pixelSizeBits + 3
)

// grid divides a tile with its buffer into squares of 1<<bits units, which are numbered row by row.
type grid struct{ bits, width int }

func newGrid(bits int) grid { return grid{bits: bits, width: (span-1)>>bits + 1} }

func (g grid) len() int { return g.width * g.width }

func (g grid) indexOf(at orb.Point) int {
	return offsetOf(at[1])>>g.bits*g.width + offsetOf(at[0])>>g.bits
}

// corner returns the upper left corner of a square.
func (g grid) corner(index int) orb.Point {
	return orb.Point{float64(index%g.width<<g.bits - buffer), float64(index/g.width<<g.bits - buffer)}
}

// neighbours yields the squares around one, those beside it first.
func (g grid) neighbours(index int) iter.Seq[int] {
	return func(yield func(int) bool) {
		column := index % g.width
		row := index / g.width
		for _, step := range [...][2]int{{-1, 0}, {1, 0}, {0, -1}, {0, 1}, {-1, -1}, {1, 1}, {1, -1}, {-1, 1}} {
			x := column + step[0]
			y := row + step[1]
			if min(x, y) >= 0 && max(x, y) < g.width && !yield(y*g.width+x) {
				return
			}
		}
	}
}

// offsetOf returns the whole units between the start of the buffer and a coordinate.
func offsetOf(coordinate float64) int { return max(0, min(span-1, int(coordinate+buffer))) }

// pixelAt returns the column or the row of pixels that has a coordinate.
func pixelAt(coordinate float64) int { return offsetOf(coordinate) >> pixelSizeBits }
