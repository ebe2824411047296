package mvt

import (
	"math"

	"github.com/paulmach/orb"
)

// The flags of a pixel in a network, and of a node in a mesh.
const (
	visited = 1 << iota
	linkedEast
	linkedSouth
)

// network is a raster of lines. It records which pixels they visit, and which neighbours they connect.
type network struct {
	pixels *[spanPixels * spanPixels]uint8 // nil while empty
}

// add adds a line, and returns its length in units.
func (n *network) add(line []orb.Point) (length float64) {
	if n.pixels == nil {
		n.pixels = new([spanPixels * spanPixels]uint8)
	}
	x := pixelAt(line[0][0])
	y := pixelAt(line[0][1])
	n.pixels[y*spanPixels+x] |= visited
	for i := 1; i < len(line); i++ {
		from := &line[i-1]
		to := &line[i]
		dx := math.Abs(to[0] - from[0])
		dy := math.Abs(to[1] - from[1])
		length += math.Sqrt(dx*dx + dy*dy)
		endX := pixelAt(to[0])
		endY := pixelAt(to[1])
		if x == endX && y == endY {
			continue
		}
		stepX, gapX := heading(from[0], x, endX)
		stepY, gapY := heading(from[1], y, endY)
		lead := gapX*dy - gapY*dx // negative if the segment reaches the next column before the next row
		for x != endX || y != endY {
			if y == endY || (x != endX && lead < 0) {
				n.pixels[y*spanPixels+min(x, x+stepX)] |= linkedEast
				x += stepX
				lead += pixel * dy
			} else {
				n.pixels[min(y, y+stepY)*spanPixels+x] |= linkedSouth
				y += stepY
				lead -= pixel * dx
			}
			n.pixels[y*spanPixels+x] |= visited
		}
	}
	return length
}

// heading returns the direction from one pixel to another along an axis, and the distance of a coordinate from the first
// border on that way.
func heading(coordinate float64, from, to int) (step int, gap float64) {
	within := coordinate + buffer - float64(from*pixel)
	if to < from {
		return -1, within
	}
	return 1, pixel - within
}
