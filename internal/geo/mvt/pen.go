package mvt

import (
	"encoding/binary"
	"math"

	"github.com/paulmach/orb"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/honua-io/honua-gitops/internal/geo/topology"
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
	return orb.Bound{Min: orb.Point{-buffer, -buffer}, Max: orb.Point{Extent + buffer, Extent + buffer}}
}

func within(b orb.Bound) bool {
	return b.Min[0] >= -buffer && b.Min[1] >= -buffer && b.Max[0] <= Extent+buffer && b.Max[1] <= Extent+buffer
}

// vertex is a position in whole units.
type vertex = topology.Point

// pen writes drawing commands. Each position is relative to the previous one.
type pen struct {
	out      []byte
	at       vertex
	scratch  []vertex
	polygons topology.Repairer
}

func (p *pen) reset() {
	p.out = p.out[:0]
	p.at = vertex{}
}

func (p *pen) command(id, count int) { p.out = binary.AppendUvarint(p.out, uint64(id&7|count<<3)) }

func (p *pen) to(at vertex) {
	out := binary.AppendUvarint(p.out, protowire.EncodeZigZag(int64(at.X-p.at.X)))
	p.out = binary.AppendUvarint(out, protowire.EncodeZigZag(int64(at.Y-p.at.Y)))
	p.at = at
}

func (p *pen) points(points []orb.Point) {
	p.command(moveTo, len(points))
	for _, point := range points {
		p.to(rounded(point))
	}
}

func (p *pen) clippedLine(line []orb.Point) {
	if path := p.rounded(line); len(path) > 1 {
		p.path(path)
	}
}

// ring adds a shell or a hole to the polygons that endPolygons draws.
func (p *pen) ring(ring []orb.Point, shell bool) { p.polygons.Add(p.rounded(ring), shell) }

// rectangle adds a shell from its upper left corner.
func (p *pen) rectangle(corner orb.Point, width, height int32) {
	from := rounded(corner)
	to := vertex{X: from.X + width, Y: from.Y + height}
	p.polygons.Add([]vertex{from, {X: to.X, Y: from.Y}, to, {X: from.X, Y: to.Y}}, true)
}

// endPolygons draws the added rings as a valid multipolygon, as section 4.3.4.4 of the specification requires.
func (p *pen) endPolygons() {
	for _, ring := range p.polygons.Repair(pixel) {
		p.path(ring)
		p.command(closePath, 1)
	}
	p.polygons.Reset()
}

// dash draws a line of one pixel.
func (p *pen) dash(start orb.Point) {
	from := rounded(start)
	p.path([]vertex{from, {X: from.X + pixel, Y: from.Y}})
}

func (p *pen) path(path []vertex) {
	p.command(moveTo, 1)
	p.to(path[0])
	p.command(lineTo, len(path)-1)
	for _, at := range path[1:] {
		p.to(at)
	}
}

// rounded returns a line in whole units, without positions that repeat the previous one. It is valid until the next call.
func (p *pen) rounded(line []orb.Point) []vertex {
	path := p.scratch[:0]
	for i := range line {
		at := rounded(line[i])
		if len(path) == 0 || path[len(path)-1] != at {
			path = append(path, at)
		}
	}
	p.scratch = path
	return path
}

func rounded(at orb.Point) vertex { return vertex{X: round(at[0]), Y: round(at[1])} }

// round also keeps a coordinate near the tile, which clipping fails to do for astronomical ones.
func round(coordinate float64) int32 {
	return max(-buffer-pixel, min(Extent+buffer+pixel, int32(math.Floor(coordinate+0.5))))
}
