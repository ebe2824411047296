package mvt

import (
	"math"

	"github.com/paulmach/orb"
)

const (
	// resolution is the tolerance in units to which every geometry is simplified.
	resolution = 0.5
	// maxAreaError is the share of its area that a ring may gain or lose. It keeps narrow polygons, such as rivers.
	maxAreaError = 0.03
	// window is the number of segments that are simplified together. It bounds the quadratic worst case of Douglas-Peucker.
	window = 128
)

// simplifier removes vertices, and reuses its memory.
type simplifier struct {
	spaced, kept []orb.Point
}

// simplify returns a line or a ring with fewer vertices. The result is valid until the next call.
func (s *simplifier) simplify(kind int, path []orb.Point, tolerance float64) []orb.Point {
	const (
		shortPath = 8
		attempts  = 4
	)
	if len(path) <= shortPath {
		return path
	}
	if kind == typeLine {
		return s.within(path, tolerance)
	}
	area := ringArea(path)
	for range attempts {
		if ring := s.within(path, tolerance); math.Abs(ringArea(ring)-area) <= maxAreaError*math.Abs(area) {
			return ring
		}
		tolerance /= 3
	}
	return path
}

func (s *simplifier) within(path []orb.Point, tolerance float64) []orb.Point {
	last := len(path) - 1
	s.spaced = append(s.spaced[:0], path[0])
	s.spaced = appendSpaced(s.spaced, path[1:last], tolerance)
	s.spaced = append(s.spaced, path[last])
	s.kept = append(s.kept[:0], path[0])
	for start := 0; start < len(s.spaced)-1; start += window {
		s.douglasPeucker(s.spaced[start:min(start+window+1, len(s.spaced))], tolerance*tolerance)
	}
	return s.kept
}

// douglasPeucker keeps the necessary points of a path after its first one.
func (s *simplifier) douglasPeucker(path []orb.Point, squaredTolerance float64) {
	last := len(path) - 1
	x0 := path[0][0]
	y0 := path[0][1]
	dx := path[last][0] - x0
	dy := path[last][1] - y0
	length := dx*dx + dy*dy
	inverse := 1 / length
	farthest := 0
	largest := squaredTolerance
	for i := 1; i < last; i++ {
		x := path[i][0] - x0
		y := path[i][1] - y0
		var distance float64
		along := x*dx + y*dy
		switch {
		case along <= 0:
			distance = x*x + y*y
		case along >= length:
			distance = (x-dx)*(x-dx) + (y-dy)*(y-dy)
		default:
			across := x*dy - y*dx
			distance = across * across * inverse
		}
		if distance > largest {
			farthest = i
			largest = distance
		}
	}
	if farthest == 0 {
		s.kept = append(s.kept, path[last])
		return
	}
	s.douglasPeucker(path[:farthest+1], squaredTolerance)
	s.douglasPeucker(path[farthest:], squaredTolerance)
}

// appendSpaced continues a path with the points that are at least a step away from the previous one that it took.
func appendSpaced(path, points []orb.Point, step float64) []orb.Point {
	x := path[len(path)-1][0]
	y := path[len(path)-1][1]
	for i := range points {
		dx := points[i][0] - x
		dy := points[i][1] - y
		if dx*dx+dy*dy >= step*step {
			x = points[i][0]
			y = points[i][1]
			path = append(path, points[i])
		}
	}
	return path
}
