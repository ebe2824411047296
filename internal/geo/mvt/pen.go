package mvt

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/paulmach/orb"
	"google.golang.org/protobuf/encoding/protowire"
)

// The types of geometries, and the drawing commands.
const (
	typePoint   = 1
	typeLine    = 2
	typePolygon = 3

	moveTo    = 1
	lineTo    = 2
	closePath = 7
)

// pixel is the size of a pixel in units.
const pixel = Extent / Pixels

// inside returns the area of the tile with its buffer.
func inside() orb.Bound {
	return orb.Bound{Min: orb.Point{-Buffer, -Buffer}, Max: orb.Point{Extent + Buffer, Extent + Buffer}}
}

func within(b orb.Bound) bool {
	return b.Min[0] >= -Buffer && b.Min[1] >= -Buffer && b.Max[0] <= Extent+Buffer && b.Max[1] <= Extent+Buffer
}

// pen writes drawing commands in whole units. Each position is relative to the previous one.
type pen struct {
	out     []byte
	x, y    int64
	scratch [][2]int64
}

func (p *pen) reset() { *p = pen{out: p.out[:0], scratch: p.scratch} }

func (p *pen) command(id, count int) { p.out = binary.AppendUvarint(p.out, uint64(id&7|count<<3)) }

func (p *pen) to(x, y int64) {
	out := binary.AppendUvarint(p.out, protowire.EncodeZigZag(x-p.x))
	p.out = binary.AppendUvarint(out, protowire.EncodeZigZag(y-p.y))
	p.x, p.y = x, y
}

func (p *pen) points(points []orb.Point) {
	p.command(moveTo, len(points))
	for _, point := range points {
		p.to(round(point[0]), round(point[1]))
	}
}

func (p *pen) clippedLine(line []orb.Point) {
	if path := p.rounded(line); len(path) > 1 {
		p.path(path)
	}
}

// clippedRing draws one of a polygon's rings: the first clockwise on the screen, and holes counterclockwise. It returns false
// if the outer ring has no area, so that its holes must not be drawn.
func (p *pen) clippedRing(ring []orb.Point, index, count int) bool {
	path := p.rounded(ring)
	if len(path) > 1 && path[0] == path[len(path)-1] {
		path = path[:len(path)-1]
	}
	if areaOf(path) != 0 {
		p.area(path, index == 0)
		return true
	}
	if count == 1 && len(path) > 3 {
		for _, loop := range untangled(path) {
			p.area(loop, true)
		}
	}
	return index > 0
}

// rectangle draws an outer ring from its upper left corner.
func (p *pen) rectangle(corner orb.Point, width, height int64) {
	x, y := round(corner[0]), round(corner[1])
	p.path([][2]int64{{x, y}, {x + width, y}, {x + width, y + height}, {x, y + height}})
	p.command(closePath, 1)
}

// dash draws a line of one pixel.
func (p *pen) dash(start orb.Point) {
	x, y := round(start[0]), round(start[1])
	p.path([][2]int64{{x, y}, {x + pixel, y}})
}

// area draws a ring in the direction of an outer ring or of a hole.
func (p *pen) area(path [][2]int64, outer bool) {
	if (areaOf(path) > 0) != outer {
		slices.Reverse(path)
	}
	p.path(path)
	p.command(closePath, 1)
}

func (p *pen) path(path [][2]int64) {
	p.command(moveTo, 1)
	p.to(path[0][0], path[0][1])
	p.command(lineTo, len(path)-1)
	for _, at := range path[1:] {
		p.to(at[0], at[1])
	}
}

// rounded returns a line in whole units, without positions that repeat the previous one. It is valid until the next call.
func (p *pen) rounded(line []orb.Point) [][2]int64 {
	path := p.scratch[:0]
	for i := range line {
		at := [2]int64{round(line[i][0]), round(line[i][1])}
		if len(path) == 0 || path[len(path)-1] != at {
			path = append(path, at)
		}
	}
	p.scratch = path
	return path
}

func round(coordinate float64) int64 { return int64(math.Floor(coordinate + 0.5)) }

// areaOf returns twice the area of a ring. It is positive if the ring is clockwise on a screen, where y points down.
func areaOf(path [][2]int64) int64 {
	var area int64
	for i, at := range path {
		next := path[(i+1)%len(path)]
		area += at[0]*next[1] - next[0]*at[1]
	}
	return area
}
