package mvt

import (
	"math"
	"math/bits"

	"github.com/paulmach/orb"
)

// patchSide is the largest number of dots along a patch.
const patchSide = 4

// patch is the coverage of one block, divided into square dots of one or two pixels. Areas are in square units.
type patch struct {
	corner orb.Point
	area   float64
	dots   [patchSide * patchSide]float32
	filled uint16 // a mask of the dots to draw, or 0 if the area is less than a dot
}

// patchwork draws a coverage. In each patch it fills the most covered dots, until they have the patch's area.
type patchwork struct {
	patches []patch
	dotBits int
	// Rounding errors are carried to the next patch. On a regular pattern they would otherwise all have the same sign.
	// dotError is visible, so it is carried in row order, to a nearby patch. speckError is not, so drawing order is enough.
	dotError, speckError float64
}

func newPatchwork(c *coverage, blocks grid, expected int) *patchwork {
	w := &patchwork{patches: make([]patch, 0, expected+expected/8), dotBits: max(pixelSizeBits, blocks.bits-2)}
	blockPixels := 1 << (blocks.bits - pixelSizeBits)
	dotShift := w.dotBits - pixelSizeBits
	side := blockPixels >> dotShift
	for top := 0; top < len(c.rows); top += blockPixels {
		var strip [patchSide][spanPixels]int64 // the dots of a row of blocks
		empty := true
		for y, row := range c.rows[top : top+blockPixels] {
			if row != nil {
				row.addTo(&strip[y>>dotShift], dotShift)
				empty = false
			}
		}
		for column := 0; column < blocks.width && !empty; column++ {
			var p patch
			for y := range side {
				for x, amount := range strip[y][column*side:][:side] {
					area := float64(amount) * (float64(pixelArea) / fullPixel)
					p.dots[y*patchSide+x] = float32(area)
					p.area += area
				}
			}
			if p.area > 0 {
				p.corner = blocks.corner(top/blockPixels*blocks.width + column)
				p.filled = w.chooseDots(&p)
				w.patches = append(w.patches, p)
			}
		}
	}
	return w
}

// addTo adds the pixels to dots that are 1<<shift pixels wide. Overlapping polygons cover a pixel only once.
func (r *coverageRow) addTo(dots *[spanPixels]int64, shift int) {
	var sum int64
	for x, difference := range r[:spanPixels] {
		sum += difference
		dots[x>>shift] += min(max(sum, -sum), fullPixel)
	}
}

// fullest returns the most covered dot that is not in a mask.
func (p *patch) fullest(except uint16) int {
	best := 0
	most := float32(-1)
	for i, area := range &p.dots {
		if area > most && except&(1<<i) == 0 {
			best = i
			most = area
		}
	}
	return best
}

// dotCorner returns the upper left corner of a dot.
func (w *patchwork) dotCorner(p *patch, dot int) orb.Point {
	return orb.Point{p.corner[0] + float64(dot%patchSide<<w.dotBits), p.corner[1] + float64(dot/patchSide<<w.dotBits)}
}

func (w *patchwork) draw(out *pen, p *patch, isolated func(orb.Point) bool) {
	if p.filled != 0 {
		w.drawDots(out, p, p.filled)
		return
	}
	at := w.dotCorner(p, p.fullest(0))
	if p.area < pixelArea && isolated(at) {
		out.rectangle(at, pixel, pixel)
		return
	}
	size := int32(1) << w.dotBits
	area := p.area + w.speckError
	width := min(size, int32(math.Sqrt(max(area, 0)))+1)
	height := max(0, min(size, int32(area/float64(width)+0.5)))
	w.speckError = area - float64(width*height)
	if height > 0 {
		out.rectangle(at, width, height)
	}
}

// chooseDots returns a mask of the dots to fill.
func (w *patchwork) chooseDots(p *patch) (filled uint16) {
	const nearlyFull = 0.99
	dotArea := float64(int(1) << (2 * w.dotBits))
	if p.area < dotArea {
		return 0
	}
	touched := 0
	for i, area := range &p.dots {
		if area > 0 {
			touched++
		}
		if float64(area) > nearlyFull*dotArea {
			filled |= 1 << i
		}
	}
	if bits.OnesCount16(filled) == touched {
		return filled
	}
	wanted := p.area/dotArea + w.dotError
	for bits.OnesCount16(filled) < max(1, min(touched, int(wanted+0.5))) {
		filled |= 1 << p.fullest(filled)
	}
	w.dotError = wanted - float64(bits.OnesCount16(filled))
	return filled
}

// drawDots covers a mask of dots with few rectangles.
func (w *patchwork) drawDots(out *pen, p *patch, mask uint16) {
	for mask != 0 {
		first := bits.TrailingZeros16(mask)
		width := min(bits.TrailingZeros16(^(mask >> first)), patchSide-first%patchSide)
		height := 0
		for row := uint16(1<<width-1) << first; row != 0 && mask&row == row; row <<= patchSide {
			mask &^= row
			height++
		}
		out.rectangle(w.dotCorner(p, first), int32(width)<<w.dotBits, int32(height)<<w.dotBits)
	}
}
