package pairing

import (
	"bytes"
	"math"
	"slices"
	"strconv"

	"github.com/paulmach/orb"
	"github.com/paulmach/orb/geo"

	"github.com/honua-io/honua-gitops/internal/geo/envelope"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
)

const (
	// tolerance is how far equal positions may be apart: a millionth of a degree, and the error of subtracting two.
	tolerance = 1e-6 + 1e-12
	// heightTolerance is that for heights, in their own unit.
	heightTolerance = 1e-3
	// nearby is about a metre, in degrees.
	nearby = 1e-5
	// maxStarts limits how often a ring may pass its first vertex, and still be recognised from another one.
	maxStarts = 16
)

type position [3]float64

type partKind uint8

const (
	pointPart partKind = iota
	linePart
	shellPart
	holePart
)

// part is a point, a line or a ring. Its positions are those from start to end.
type part struct {
	kind       partKind
	start, end int
}

// shape holds one geometry at a time, without what only wraps its parts. It reuses its memory.
type shape struct {
	typeName  []byte
	parts     []part
	positions []position
}

func (s *shape) read(geometry []byte) {
	s.parts = s.parts[:0]
	s.positions = s.positions[:0]
	s.add(geometry)
}

func (s *shape) add(geometry []byte) {
	var typeName, coordinates, members []byte
	for name, value := range rawjson.Members(geometry) {
		switch string(name) {
		case "type":
			typeName = value
		case "coordinates":
			coordinates = value
		case "geometries":
			members = value
		}
	}
	switch string(typeName) {
	case `"Point"`:
		s.addParts(coordinates, pointPart, 1)
	case `"MultiPoint"`:
		s.addParts(coordinates, pointPart, 2)
	case `"LineString"`:
		s.addParts(coordinates, linePart, 1)
	case `"MultiLineString"`:
		s.addParts(coordinates, linePart, 2)
	case `"Polygon"`:
		s.addParts(coordinates, shellPart, 2)
	case `"MultiPolygon"`:
		s.addParts(coordinates, shellPart, 3)
	default:
		for member := range rawjson.Elements(members) {
			s.add(member)
		}
	}
	s.typeName = typeName
}

// addParts reads nested arrays, of which those at the given depth are parts.
func (s *shape) addParts(text []byte, first partKind, partDepth int) {
	var at position
	depth := 0
	axis := 0
	start := len(s.positions)
	kind := first
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case ',':
		case '[':
			depth++
			if depth < partDepth {
				kind = first
			}
		case ']':
			if axis > 0 {
				s.positions = append(s.positions, at)
				at = position{}
				axis = 0
			}
			if depth == partDepth && len(s.positions) > start {
				s.parts = append(s.parts, part{kind, start, len(s.positions)})
				start = len(s.positions)
				if kind == shellPart {
					kind = holePart
				}
			}
			depth--
		default:
			end := i
			for end < len(text) && text[end] != ',' && text[end] != ']' {
				end++
			}
			if axis < len(at) {
				at[axis], _ = strconv.ParseFloat(string(text[i:end]), 64) // 0 for a height of null
			}
			axis++
			i = end - 1
		}
	}
}

func (s *shape) empty() bool { return len(s.parts) == 0 }

// bound must not be called for an empty shape.
func (s *shape) bound() orb.Bound {
	b := s.positions[0].point().Bound()
	for _, p := range s.positions[1:] {
		if p[0] < b.Min[0] || p[0] > b.Max[0] || p[1] < b.Min[1] || p[1] > b.Max[1] { // most need no call
			b = b.Extend(p.point())
		}
	}
	return b
}

func (p position) point() orb.Point { return orb.Point{p[0], p[1]} }

func within(a, b orb.Point, degrees float64) bool {
	return math.Abs(a[0]-b[0]) <= degrees && math.Abs(a[1]-b[1]) <= degrees
}

// identical reports whether two shapes differ at most in how their numbers are spelled.
func (s *shape) identical(other *shape) bool {
	return bytes.Equal(s.typeName, other.typeName) && slices.Equal(s.parts, other.parts) && slices.Equal(s.positions, other.positions)
}

// equal reports whether two shapes are the same within the tolerance.
func (s *shape) equal(other *shape) bool { return s.congruent(other, orb.Point{}, tolerance) }

// congruent is equal after a shift of s. Rings may begin anywhere and run either way. The direction of a line matters: it
// may be that of a one-way street.
func (s *shape) congruent(other *shape, shift orb.Point, degrees float64) bool {
	if !slices.Equal(s.parts, other.parts) {
		return false
	}
	same := func(a, b position) bool {
		return within(orb.Point{a[0] + shift[0], a[1] + shift[1]}, b.point(), degrees) && math.Abs(a[2]-b[2]) <= heightTolerance
	}
	for _, p := range s.parts {
		a := s.positions[p.start:p.end]
		b := other.positions[p.start:p.end]
		if !slices.EqualFunc(a, b, same) && (p.kind < shellPart || !sameRing(a, b, same)) {
			return false
		}
	}
	return true
}

func sameRing(a, b []position, same func(a, b position) bool) bool {
	n := len(a) - 1 // the last position repeats the first
	tried := 0
	for start := 0; start < n && tried < maxStarts; start++ {
		if !same(a[0], b[start]) {
			continue
		}
		tried++
		for _, step := range [2]int{1, n - 1} {
			i := 0
			j := start
			for i <= n && same(a[i], b[j]) {
				i++
				j = (j + step) % n
			}
			if i > n {
				return true
			}
		}
	}
	return false
}

// near reports whether two shapes that are not empty are of one kind and fill the same box, give or take a metre.
func (s *shape) near(other *shape) bool {
	a := s.bound()
	b := other.bound()
	return s.parts[0].kind == other.parts[0].kind && within(a.Min, b.Min, nearby) && within(a.Max, b.Max, nearby)
}

// size returns the area of the polygons in square metres, and the length of the lines in metres.
func (s *shape) size() (area, length float64) {
	var path []orb.Point
	for _, p := range s.parts {
		path = path[:0]
		for _, at := range s.positions[p.start:p.end] {
			path = append(path, at.point())
		}
		switch p.kind {
		case linePart:
			length += geo.LengthHaversine(orb.LineString(path))
		case shellPart:
			area += geo.Area(orb.Ring(path))
		case holePart:
			area -= geo.Area(orb.Ring(path))
		}
	}
	return area, length
}

// centre returns the middle of a shape's box. A shape that was cut at the antimeridian is put together first, or its
// centre would be on the other side of the earth.
func (s *shape) centre() orb.Point {
	box := s.bound()
	if spansMap(box) {
		if joined := s.onPacificMap().bound(); joined.Right()-joined.Left() < 360 {
			return joined.Center()
		}
	}
	return box.Center()
}

// addTo adds a shape to an extent, part by part.
func (s *shape) addTo(extent *envelope.Builder) {
	for _, p := range s.parts {
		if one := (shape{positions: s.positions[p.start:p.end]}); len(one.positions) > 0 {
			extent.AddBox(one.bound())
		}
	}
}

// narrowBound is like bound, but continues beyond 180 if the shape has parts on both sides of the antimeridian.
func (s *shape) narrowBound() orb.Bound {
	var extent envelope.Builder
	s.addTo(&extent)
	box, _ := extent.Bound()
	return box
}

func spansMap(box orb.Bound) bool { return box.Left() == -180 && box.Right() == 180 }

// distance returns the way between two points in metres.
func distance(a, b orb.Point) float64 {
	if way := geo.DistanceHaversine(a, b); !math.IsNaN(way) {
		return way
	}
	return math.Pi * orb.EarthRadius // opposite points, or numbers that are no degrees
}

// diagonal returns that of a box in metres. It is not the way between the corners, which may lead around the other side of
// the earth.
func diagonal(b orb.Bound) float64 {
	const radians = math.Pi / 180
	return math.Hypot((b.Max[0]-b.Min[0])*math.Cos(b.Center()[1]*radians), b.Max[1]-b.Min[1]) * radians * orb.EarthRadius
}
