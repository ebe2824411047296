package tiles

import (
	"cmp"
	"math"
	"slices"

	"github.com/paulmach/orb"
)

// Sizes in the units of a tile.
const (
	extent  = 4096
	pixel   = 8
	region  = 32 * pixel
	pixels  = extent / pixel
	regions = extent / region
)

// Rendering is what a client paints of a tile, without its buffer. Amounts are in pixels.
type Rendering struct {
	// Painted counts places that several features cover once.
	Painted float64
	// Connected is the share of the lines' pixels that belong to the largest network.
	Connected float64

	regions [regions][regions]float64
}

// Render paints features that are all lines or all polygons.
func Render(features []Feature) *Rendering {
	var paths [][]orb.Point
	for _, f := range features {
		for _, path := range f.Paths {
			paths = append(paths, pointsOf(path))
		}
	}
	if len(features) > 0 && features[0].Type == 2 {
		return renderLines(paths)
	}
	return renderRings(paths)
}

func pointsOf(path [][2]int64) []orb.Point {
	points := make([]orb.Point, len(path))
	for i, at := range path {
		points[i] = orb.Point{float64(at[0]), float64(at[1])}
	}
	return points
}

// renderRings fills rings by the nonzero rule, with a scanline through each unit.
func renderRings(rings [][]orb.Point) *Rendering {
	type crossing struct {
		x       float64
		winding int
	}
	scanlines := make([][]crossing, extent)
	for _, ring := range rings {
		for i := 1; i < len(ring); i++ {
			top := ring[i-1]
			bottom := ring[i]
			winding := 1
			if top[1] > bottom[1] {
				top, bottom = bottom, top
				winding = -1
			}
			for y := max(0, math.Ceil(top[1]-0.5)); y+0.5 < min(bottom[1], extent); y++ {
				x := top[0] + (y+0.5-top[1])/(bottom[1]-top[1])*(bottom[0]-top[0])
				scanlines[int(y)] = append(scanlines[int(y)], crossing{max(0, min(extent, x)), winding})
			}
		}
	}
	var r Rendering
	for y, crossings := range scanlines {
		slices.SortFunc(crossings, func(a, b crossing) int { return cmp.Compare(a.x, b.x) })
		winding := 0
		for i, c := range crossings {
			winding += c.winding
			for x := c.x; winding != 0 && x < crossings[i+1].x; {
				end := min(crossings[i+1].x, (math.Floor(x/region)+1)*region)
				r.paint(int(x), y, (end-x)/pixel/pixel)
				x = end
			}
		}
	}
	return &r
}

func (r *Rendering) paint(x, y int, amount float64) {
	r.regions[y/region][x/region] += amount
	r.Painted += amount
}

// renderLines draws lines one pixel wide.
func renderLines(lines [][]orb.Point) *Rendering {
	var r Rendering
	painted := new([pixels][pixels]bool)
	for _, line := range lines {
		for i := 1; i < len(line); i++ {
			dx := line[i][0] - line[i-1][0]
			dy := line[i][1] - line[i-1][1]
			steps := math.Floor(math.Hypot(dx, dy)/2) + 1
			for step := 0.0; step <= steps; step++ {
				x := int(line[i-1][0] + dx*step/steps)
				y := int(line[i-1][1] + dy*step/steps)
				if min(x, y) >= 0 && max(x, y) < extent && !painted[y/pixel][x/pixel] {
					painted[y/pixel][x/pixel] = true
					r.paint(x, y, 1)
				}
			}
		}
	}
	for i := range pixels * pixels {
		r.Connected = max(r.Connected, erase(painted, i%pixels, i/pixels)/max(1, r.Painted))
	}
	return &r
}

// erase removes the network that has a pixel, and returns its size.
func erase(painted *[pixels][pixels]bool, x, y int) float64 {
	if min(x, y) < 0 || max(x, y) >= pixels || !painted[y][x] {
		return 0
	}
	painted[y][x] = false
	size := 1.0
	for i := range 9 {
		size += erase(painted, x+i%3-1, y+i/3-1)
	}
	return size
}
