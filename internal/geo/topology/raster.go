package topology

import "cmp"

// rasterize returns rectangles that cover the cells whose centres are inside of rings. They stay in the rings' bounding box.
func rasterize(rings []Ring, cell int32) (rectangles []Ring) {
	bound := rings[0].box()
	for _, ring := range rings {
		for _, p := range ring {
			bound = bound.with(p)
		}
	}
	// before counts the cells whose centres are less than a distance from the side of the box.
	before := func(distance int32) int32 { return (distance + (cell-1)/2) / cell }
	width := before(bound.maxX-bound.minX) + 1
	height := before(bound.maxY - bound.minY)
	steps := make([]int32, width*height) // the winding number of each cell, less that of the one to its left
	for _, ring := range rings {
		from := ring[len(ring)-1]
		for _, to := range ring {
			b := boxOf(from, to)
			for row := before(b.minY - bound.minY); row < before(b.maxY-bound.minY); row++ {
				y := bound.minY + row*cell + cell/2
				x := from.X + (y-from.Y)*(to.X-from.X)/(to.Y-from.Y)
				steps[row*width+before(x-bound.minX)] += int32(cmp.Compare(from.Y, to.Y))
			}
			from = to
		}
	}
	for row := range height {
		bottom := bound.minY + row*cell
		top := min(bottom+cell, bound.maxY)
		var winding, left int32
		for column, step := range steps[row*width:][:width] {
			x := min(bound.minX+int32(column)*cell, bound.maxX)
			if winding == 0 {
				left = x
			} else if winding+step == 0 {
				rectangles = append(rectangles, Ring{{left, bottom}, {x, bottom}, {x, top}, {left, top}})
			}
			winding += step
		}
	}
	return rectangles
}
