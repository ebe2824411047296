package mvt

import (
	"iter"
	"math"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/paulmach/orb"
	"github.com/paulmach/orb/clip"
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

// pen writes drawing commands in whole units. Each position is relative to the previous one.
type pen struct {
	out  []byte
	x, y int64
}

func (p *pen) command(id, count int) { p.out = protowire.AppendVarint(p.out, uint64(id&7|count<<3)) }

func (p *pen) to(x, y int64) {
	p.out = protowire.AppendVarint(p.out, protowire.EncodeZigZag(x-p.x))
	p.out = protowire.AppendVarint(p.out, protowire.EncodeZigZag(y-p.y))
	p.x, p.y = x, y
}

// appendGeometry draws the part of a geometry that is in the tile. Tiles have no collections, so of a collection with
// several types only the parts of the highest dimension are drawn.
func (t *Tile) appendGeometry(out []byte, geometry orb.Geometry) ([]byte, uint64) {
	var points []orb.Point
	var lines []orb.LineString
	var polygons []orb.Polygon
	var sort func(orb.Geometry)
	sort = func(geometry orb.Geometry) {
		switch g := geometry.(type) {
		case orb.Point:
			points = append(points, t.units(g))
		case orb.MultiPoint:
			for _, p := range g {
				points = append(points, t.units(p))
			}
		case orb.LineString:
			lines = append(lines, t.inUnits(g))
		case orb.MultiLineString:
			for _, line := range g {
				lines = append(lines, t.inUnits(line))
			}
		case orb.Polygon:
			for i, ring := range g {
				g[i] = orb.Ring(t.inUnits(orb.LineString(ring)))
			}
			polygons = append(polygons, g)
		case orb.MultiPolygon:
			for _, polygon := range g {
				sort(polygon)
			}
		case orb.Collection:
			for _, part := range g {
				sort(part)
			}
		}
	}
	sort(geometry)
	p := &pen{out: out}
	switch {
	case len(polygons) > 0:
		at, visible := firstInside(func(yield func(orb.LineString) bool) {
			for _, polygon := range polygons {
				if len(polygon) > 0 && !yield(orb.LineString(polygon[0])) {
					return
				}
			}
		})
		for _, polygon := range polygons {
			p.polygon(polygon)
		}
		if len(p.out) == len(out) && visible {
			p.area([][2]int64{at, {at[0] + pixel, at[1]}, {at[0] + pixel, at[1] + pixel}, {at[0], at[1] + pixel}}, true)
		}
		return p.out, typePolygon
	case len(lines) > 0:
		at, visible := firstInside(slices.Values(lines))
		for _, line := range lines {
			p.line(line)
		}
		if len(p.out) == len(out) && visible {
			p.path([][2]int64{at, {at[0] + pixel, at[1]}})
		}
		return p.out, typeLine
	}
	p.points(points)
	return p.out, typePoint
}

// pixel is the size at which a line or an area is drawn that would be too small to be visible. Without it, a town would
// vanish with its houses, and so would an archipelago.
const pixel = Extent / Pixels

// firstInside returns the first corner in the tile.
func firstInside(lines iter.Seq[orb.LineString]) (at [2]int64, found bool) {
	for line := range lines {
		if !isDrawable(line) {
			continue
		}
		for _, p := range line {
			if inside().Contains(p) {
				return [2]int64{int64(math.Round(p[0])), int64(math.Round(p[1]))}, true
			}
		}
	}
	return at, false
}

func (t *Tile) units(p orb.Point) orb.Point {
	return orb.Point{(p[0] - t.west) * t.scale, (t.north - p[1]) * t.scale}
}

func (t *Tile) inUnits(line orb.LineString) orb.LineString {
	for i, p := range line {
		line[i] = t.units(p)
	}
	return line
}

// inside returns the area of the tile with its buffer.
func inside() orb.Bound {
	return orb.Bound{Min: orb.Point{-Buffer, -Buffer}, Max: orb.Point{Extent + Buffer, Extent + Buffer}}
}

func (p *pen) points(points []orb.Point) {
	kept := points[:0]
	for _, point := range points {
		if inside().Contains(point) { // false for coordinates that are not finite
			kept = append(kept, point)
		}
	}
	if len(kept) == 0 {
		return
	}
	p.command(moveTo, len(kept))
	for _, point := range kept {
		p.to(int64(math.Round(point[0])), int64(math.Round(point[1])))
	}
}

// isDrawable reports whether all coordinates are finite. In Web Mercator, those of a pole are not.
func isDrawable(line orb.LineString) bool {
	for _, p := range line {
		if math.IsNaN(p[0]-p[0]) || math.IsNaN(p[1]-p[1]) {
			return false
		}
	}
	return true
}

func (p *pen) line(line orb.LineString) {
	if !isDrawable(line) {
		return
	}
	parts := orb.MultiLineString{line}
	if bound := line.Bound(); !within(bound) {
		parts = clip.LineString(inside(), line)
	}
	for _, part := range parts {
		if path := rounded(part); len(path) > 1 {
			p.path(path)
		}
	}
}

func within(b orb.Bound) bool { return inside().Contains(b.Min) && inside().Contains(b.Max) }

// polygon draws the outer ring clockwise on the screen, and holes counterclockwise.
func (p *pen) polygon(polygon orb.Polygon) {
	for i, ring := range polygon {
		if !isDrawable(orb.LineString(ring)) {
			return
		}
		if !within(ring.Bound()) {
			ring = clip.Ring(inside(), ring)
		}
		path := rounded(orb.LineString(ring))
		if len(path) > 1 && path[0] == path[len(path)-1] {
			path = path[:len(path)-1]
		}
		area := areaOf(path)
		if i == 0 && area == 0 && len(polygon) == 1 && len(path) > 3 {
			for _, loop := range untangled(path) {
				p.area(loop, true)
			}
			return
		}
		if area == 0 {
			if i == 0 {
				return // without its outer ring, nothing is drawn
			}
			continue
		}
		p.area(path, i == 0)
	}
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

// rounded returns a line in whole units, without positions that repeat the previous one.
func rounded(line orb.LineString) [][2]int64 {
	path := make([][2]int64, 0, len(line))
	for _, p := range line {
		at := [2]int64{int64(math.Round(p[0])), int64(math.Round(p[1]))}
		if len(path) == 0 || path[len(path)-1] != at {
			path = append(path, at)
		}
	}
	return path
}

// areaOf returns twice the area of a ring. It is positive if the ring is clockwise on a screen, where y points down.
func areaOf(path [][2]int64) int64 {
	var area int64
	for i, at := range path {
		next := path[(i+1)%len(path)]
		area += at[0]*next[1] - next[0]*at[1]
	}
	return area
}
