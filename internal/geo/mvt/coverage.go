package mvt

import (
	"math"

	"github.com/paulmach/orb"
)

const (
	// Coordinates in a coverage are fixed-point numbers of pixels, so that the sides of a ring cancel each other exactly.
	fractionBits = 15
	onePixel     = 1 << fractionBits
	// fullPixel is the area of a pixel.
	fullPixel = onePixel * onePixel
)

// coverage is a raster of the area that the merged polygons cover. As in a font rasterizer, each pixel holds the difference
// from the one to its left, so a polygon costs as much as its perimeter.
type coverage struct {
	rows []*coverageRow // nil while empty
}

type coverageRow [spanPixels + 1]int64

func (c *coverage) row(y int) *coverageRow {
	if c.rows[y] == nil {
		c.rows[y] = new(coverageRow)
	}
	return c.rows[y]
}

// add adds a polygon, and returns its area in square units.
func (c *coverage) add(p *part) (area float64) {
	if c.rows == nil {
		c.rows = make([]*coverageRow, spanPixels)
	}
	x := pixelAt(p.bound.Min[0])
	y := pixelAt(p.bound.Min[1])
	if x == pixelAt(p.bound.Max[0]) && y == pixelAt(p.bound.Max[1]) {
		area = polygonArea(p.paths)
		c.addToPixel(x, y, area)
		return area
	}
	for i, ring := range p.paths {
		signed := ringArea(ring)
		sign := int64(1)
		if (signed > 0) != (i == 0) {
			sign = -1
		}
		area += float64(sign) * signed
		c.addRing(ring, sign)
	}
	area = math.Abs(area)
	if area < 1 { // rounding may have left nothing
		c.addToPixel(x, y, 0)
	}
	return area
}

// addToPixel adds an area in square units, rounded up.
func (c *coverage) addToPixel(x, y int, area float64) {
	amount := int64(area*(fullPixel/pixelArea)) + 1
	row := c.row(y)
	row[x] += amount
	row[x+1] -= amount
}

func toFixed(coordinate float64) int64 {
	return max(0, min(spanPixels*onePixel-1, int64((coordinate+buffer)*(onePixel/pixel))))
}

// addRing adds sign times the area of a clockwise ring.
func (c *coverage) addRing(ring orb.Ring, sign int64) {
	if len(ring) == 0 {
		return
	}
	x0 := toFixed(ring[len(ring)-1][0])
	y0 := toFixed(ring[len(ring)-1][1])
	for i := range ring {
		x1 := toFixed(ring[i][0])
		y1 := toFixed(ring[i][1])
		if y0 < y1 {
			c.addSide(x0, y0, x1, y1, -sign)
		} else if y1 < y0 {
			c.addSide(x1, y1, x0, y0, sign)
		}
		x0 = x1
		y0 = y1
	}
}

// addSide adds sign times the area to the right of a side that leads down.
func (c *coverage) addSide(x0, y0, x1, y1, sign int64) {
	slope := float64(x1-x0) / float64(y1-y0)
	x := x0
	y := y0
	for bottom := nextPixel(y0); bottom < y1; bottom += onePixel {
		crossing := x0 + int64(slope*float64(bottom-y0))
		c.row(int(y>>fractionBits)).add(min(x, crossing), max(x, crossing), sign*(bottom-y))
		x = crossing
		y = bottom
	}
	c.row(int(y>>fractionBits)).add(min(x, x1), max(x, x1), sign*(y1-y))
}

// add adds the area to the right of a segment within the row.
func (r *coverageRow) add(left, right, height int64) {
	for edge := nextPixel(left); edge < right; edge += onePixel {
		share := int64(float64(height*(edge-left)) / float64(right-left))
		r.addInPixel(left, edge, share)
		height -= share
		left = edge
	}
	r.addInPixel(left, right, height)
}

func (r *coverageRow) addInPixel(left, right, height int64) {
	x := left >> fractionBits
	middle := (left+right)>>1 - x<<fractionBits
	r[x] += height * (onePixel - middle)
	r[x+1] += height * middle
}

// nextPixel returns the first border between pixels after a fixed-point coordinate.
func nextPixel(coordinate int64) int64 { return (coordinate>>fractionBits + 1) << fractionBits }
