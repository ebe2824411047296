package mvt

import (
	"math"
	"slices"

	"github.com/paulmach/orb"
	"github.com/paulmach/orb/clip"
)

// Add adds a feature, unless it is outside the tile. Like the other methods that add one, it neither changes nor retains the
// geometry.
func (b *Builder) Add(key uint64, geometry orb.Geometry) {
	var all pieces
	all.add(geometry)
	b.AddParts(key, all.polygons, all.lines, all.points)
}

// AddParts adds a feature with those of its parts that have the highest dimension.
func (b *Builder) AddParts(key uint64, polygons []orb.Polygon, lines []orb.LineString, points []orb.Point) {
	switch {
	case len(polygons) > 0:
		b.AddPolygons(key, polygons)
	case len(lines) > 0:
		b.AddLines(key, lines)
	default:
		b.AddPoints(key, points...)
	}
}

// AddPoints adds a feature that consists of points.
func (b *Builder) AddPoints(key uint64, points ...orb.Point) {
	b.begin(key)
	for _, shift := range b.projector.shifts {
		for _, point := range points {
			if at := b.projector.point(point, shift); within(at.Bound()) {
				b.addPart(&part{kind: typePoint, bound: at.Bound()})
			}
		}
	}
}

// AddLines adds a feature that consists of lines.
func (b *Builder) AddLines(key uint64, lines []orb.LineString) {
	b.begin(key)
	for _, shift := range b.projector.shifts {
		for _, line := range lines {
			b.resetScratch()
			b.endPath(b.projector.append(b.points, line, shift))
			b.addProjected(typeLine)
		}
	}
}

// AddPolygons adds a feature that consists of polygons.
func (b *Builder) AddPolygons(key uint64, polygons []orb.Polygon) {
	b.begin(key)
	for _, shift := range b.projector.shifts {
		for _, polygon := range polygons {
			b.resetScratch()
			for _, ring := range polygon {
				b.endPath(b.projector.append(b.points, ring, shift))
			}
			b.addProjected(typePolygon)
		}
	}
}

func (b *Builder) begin(key uint64) {
	b.current = feature{key: key, serial: b.current.serial + 1}
}

func (b *Builder) resetScratch() {
	b.points = b.points[:0]
	b.paths = b.paths[:0]
}

// endPath takes b.points with one more path appended to it.
func (b *Builder) endPath(points []orb.Point) {
	b.paths = append(b.paths, slices.Clip(points[len(b.points):]))
	b.points = points
}

// addProjected clips the line or the polygon in b.paths, and adds the rest.
func (b *Builder) addProjected(kind int) {
	bound, finite := boundOf(b.points)
	switch {
	case !finite || len(b.paths[0]) < 2:
	case within(bound):
		b.addClipped(kind, b.paths, bound)
	case !bound.Intersects(inside()):
	case kind == typeLine:
		for _, line := range clip.LineString(inside(), orb.LineString(b.paths[0])) {
			if len(line) > 1 {
				b.addClipped(kind, []orb.Ring{orb.Ring(line)}, line.Bound())
			}
		}
	default:
		const roundingError = 1e-6
		polygon := clip.Polygon(inside(), slices.DeleteFunc(b.paths, func(ring orb.Ring) bool { return len(ring) == 0 }))
		if polygonArea(polygon) > roundingError { // otherwise the tile is in a hole or in a bay
			b.addClipped(kind, polygon, polygon.Bound())
		}
	}
}

// addClipped adds a part. Long paths are simplified first, so that memory follows the tile's resolution.
func (b *Builder) addClipped(kind int, paths []orb.Ring, bound orb.Bound) {
	const longPath = 64
	p := part{kind: kind, paths: paths, bound: bound}
	for i, path := range paths {
		if len(path) > longPath {
			simplified := b.simplifier.simplify(kind, path, min(resolution, p.size()/longPath))
			paths[i] = append(path[:0], simplified...)
		}
	}
	b.addPart(&p)
}

// boundOf returns the box around points, or false if there are none or if one is not finite.
func boundOf(points []orb.Point) (orb.Bound, bool) {
	west := math.Inf(1)
	north := math.Inf(1)
	east := math.Inf(-1)
	south := math.Inf(-1)
	for i := range points {
		x := points[i][0]
		y := points[i][1]
		west = min(west, x)
		east = max(east, x)
		north = min(north, y)
		south = max(south, y)
	}
	finite := math.Abs(east-west+south-north) <= math.MaxFloat64
	return orb.Bound{Min: orb.Point{west, north}, Max: orb.Point{east, south}}, finite
}

// pieces are the parts of a geometry by type. Tiles have no collections, so only those of the highest dimension are drawn.
type pieces struct {
	points   []orb.Point
	lines    []orb.LineString
	polygons []orb.Polygon
}

func (p *pieces) add(geometry orb.Geometry) {
	switch g := geometry.(type) {
	case orb.Point:
		p.points = append(p.points, g)
	case orb.MultiPoint:
		p.points = append(p.points, g...)
	case orb.LineString:
		p.lines = append(p.lines, g)
	case orb.MultiLineString:
		p.lines = append(p.lines, g...)
	case orb.Polygon:
		p.polygons = append(p.polygons, g)
	case orb.MultiPolygon:
		p.polygons = append(p.polygons, g...)
	case orb.Collection:
		for _, member := range g {
			p.add(member)
		}
	}
}
