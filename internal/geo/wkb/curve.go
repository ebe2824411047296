package wkb

import (
	"encoding/binary"
	"math"
	"strings"
)

// The types of curves and of geometries that contain them (ISO 13249-3).
const (
	circularString kind = 8
	compoundCurve  kind = 9
	curvePolygon   kind = 10
	multiCurve     kind = 11
	multiSurface   kind = 12
)

// Arcs become lines in the same way as in GDAL by default: in an odd number of steps of about four degrees, at least
// seven (the output of ogr2ogr 3.6).
const (
	arcStep  = 4 * math.Pi / 180
	arcLeast = 7
)

// isCurved reports whether GeoJSON can only show the type approximately, with straight lines.
func (k kind) isCurved() bool { return k >= circularString && k <= multiSurface }

// LinearType returns the type as which geometries of a type are served, which differs for curves and surfaces. The name
// may be in any case.
func LinearType(name string) string {
	switch strings.ToUpper(name) {
	case "CIRCULARSTRING", "COMPOUNDCURVE", "CURVE":
		return "LineString"
	case "CURVEPOLYGON", "SURFACE", "TRIANGLE":
		return "Polygon"
	case "MULTICURVE":
		return "MultiLineString"
	case "MULTISURFACE", "POLYHEDRALSURFACE", "TIN":
		return "MultiPolygon"
	}
	return name
}

// vertex is a position with a height, or 0 if there is none.
type vertex struct{ x, y, z float64 }

// linear returns a geometry in which curves are replaced by lines, without measures.
func linear(geometry []byte) ([]byte, error) {
	l := linearizer{rest: geometry, out: make([]byte, 0, 4*len(geometry))}
	l.geometry(0)
	if l.err == nil && len(l.rest) > 0 {
		l.fail("%d bytes after its end", len(l.rest))
	}
	return l.out, l.err
}

// linearizer reads any geometry and writes one without curves.
type linearizer struct {
	reader

	out []byte
}

func (l *linearizer) geometry(depth int) {
	h := l.header()
	if depth > maxDepth {
		l.fail("more than %d collections inside each other", maxDepth)
	}
	if l.err != nil {
		return
	}
	switch h.kind {
	case point:
		l.begin(point, h)
		l.vertex(h, l.read(h))
	case lineString, circularString, compoundCurve:
		l.begin(lineString, h)
		l.line(h, l.curve(h, depth))
	case polygon, triangle:
		l.begin(polygon, h)
		n := l.count(4)
		l.number(n)
		for range n {
			l.line(h, l.vertices(h))
		}
	case curvePolygon:
		l.begin(polygon, h)
		n := l.count(5)
		l.number(n)
		for range n {
			ring := l.header()
			l.line(h, l.curve(ring, depth+1))
		}
	case multiCurve:
		l.nested(multiLineString, h, depth)
	case multiSurface, polyhedralSurface, tin:
		l.nested(multiPolygon, h, depth)
	case multiPoint, multiLineString, multiPolygon, collection:
		l.nested(h.kind, h, depth)
	default:
		l.fail("type %d has no GeoJSON form", h.kind)
	}
}

func (l *linearizer) nested(as kind, h header, depth int) {
	l.begin(as, h)
	n := l.count(5)
	l.number(n)
	for range n {
		l.geometry(depth + 1)
		if l.err != nil {
			return
		}
	}
}

// begin writes a header in little endian.
func (l *linearizer) begin(k kind, h header) {
	code := uint32(k)
	if h.hasZ {
		code += 1000
	}
	l.out = binary.LittleEndian.AppendUint32(append(l.out, 1), code)
}

func (l *linearizer) number(n int) { l.out = binary.LittleEndian.AppendUint32(l.out, uint32(n)) }

func (l *linearizer) vertex(h header, v vertex) {
	for _, value := range []float64{v.x, v.y, v.z}[:2+btoi(h.hasZ)] {
		l.out = binary.LittleEndian.AppendUint64(l.out, math.Float64bits(value))
	}
}

func btoi(b bool) int {
	if b {
		return 1
	}
	return 0
}

func (l *linearizer) line(h header, vertices []vertex) {
	l.number(len(vertices))
	for _, v := range vertices {
		l.vertex(h, v)
	}
}

func (l *linearizer) read(h header) vertex {
	x, y, z := l.position(h)
	return vertex{x, y, z}
}

func (l *linearizer) vertices(h header) []vertex {
	n := l.count(8 * h.dimensions)
	list := make([]vertex, 0, n)
	for range n {
		list = append(list, l.read(h))
	}
	return list
}

// curve reads the content of a line, of a string of arcs or of a chain of both, and returns it as the vertices of a line.
func (l *linearizer) curve(h header, depth int) []vertex {
	switch h.kind {
	case lineString:
		return l.vertices(h)
	case circularString:
		return stroke(l.vertices(h))
	case compoundCurve:
		if depth > maxDepth {
			l.fail("more than %d curves inside each other", maxDepth)
		}
		var chain []vertex
		for range l.count(5) {
			part := l.curve(l.header(), depth+1)
			if len(chain) > 0 && len(part) > 0 && chain[len(chain)-1] == part[0] {
				part = part[1:]
			}
			chain = append(chain, part...)
		}
		return chain
	}
	l.fail("type %d inside a curve", h.kind)
	return nil
}

// stroke converts a string of arcs into a line. Each arc is given by its ends and a point between them.
func stroke(arcs []vertex) []vertex {
	if len(arcs) < 3 {
		return arcs
	}
	line := []vertex{arcs[0]}
	for i := 0; i+2 < len(arcs); i += 2 {
		line = strokeArc(line, arcs[i], arcs[i+1], arcs[i+2])
	}
	return line
}

// strokeArc adds the vertices of an arc after its first one. If the arc ends where it begins, it is a circle, and its
// centre is halfway to the second point. If the three points are on a line, the result is that line.
func strokeArc(line []vertex, from, via, to vertex) []vertex {
	cx, cy, ok := centre(from, via, to)
	if !ok {
		return append(line, via, to)
	}
	sign := 1.0 // counterclockwise
	if (via.x-from.x)*(to.y-from.y)-(via.y-from.y)*(to.x-from.x) < 0 {
		sign = -1
	}
	begin := math.Atan2(from.y-cy, from.x-cx)
	end := math.Atan2(to.y-cy, to.x-cx)
	sweep := math.Mod(sign*(end-begin)+4*math.Pi, 2*math.Pi)
	if from.x == to.x && from.y == to.y {
		sweep = 2 * math.Pi
	}
	steps := max(arcLeast, int(sweep/arcStep+0.5))
	steps += (steps - arcLeast) % 2
	radius := math.Hypot(from.x-cx, from.y-cy)
	for i := 1; i < steps; i++ {
		share := float64(i) / float64(steps)
		at := begin + sign*sweep*share
		line = append(line, vertex{cx + radius*math.Cos(at), cy + radius*math.Sin(at), from.z + (to.z-from.z)*share})
	}
	return append(line, to)
}

// centre returns the centre of the circle through three points, or false if they are on a line.
func centre(a, b, c vertex) (x, y float64, ok bool) {
	if a.x == c.x && a.y == c.y {
		return (a.x + b.x) / 2, (a.y + b.y) / 2, a.x != b.x || a.y != b.y
	}
	// Coordinates relative to a keep the precision if the numbers are large.
	bx := b.x - a.x
	by := b.y - a.y
	cx := c.x - a.x
	cy := c.y - a.y
	d := 2 * (bx*cy - by*cx)
	if math.Abs(d) <= 1e-12*(math.Hypot(bx, by)*math.Hypot(cx, cy)) {
		return 0, 0, false
	}
	b2 := bx*bx + by*by
	c2 := cx*cx + cy*cy
	return a.x + (cy*b2-by*c2)/d, a.y + (bx*c2-cx*b2)/d, true
}
