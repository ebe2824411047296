package topology

// Point is a position on the grid. Its coordinates must be within ±16,000, so that no product overflows.
type Point struct{ X, Y int32 }

// Ring is a closed path. Its first point is not repeated.
type Ring []Point

// key orders points by y and then by x.
func (p Point) key() int32 { return p.Y<<15 + p.X }

// cross is positive if c is to the left of the line from a to b, and 0 if it is on that line.
func cross(a, b, c Point) int64 {
	return int64(b.X-a.X)*int64(c.Y-a.Y) - int64(b.Y-a.Y)*int64(c.X-a.X)
}

// dot grows as c moves in the direction from a to b. It is 0 at a.
func dot(a, b, c Point) int64 {
	return int64(b.X-a.X)*int64(c.X-a.X) + int64(b.Y-a.Y)*int64(c.Y-a.Y)
}

// windingOf returns the contribution of an edge to the winding number just left of a point, and even less above it.
func windingOf(from, to, at Point) int32 {
	switch {
	case to.Y <= at.Y && at.Y < from.Y && cross(from, to, at) > 0:
		return 1
	case from.Y <= at.Y && at.Y < to.Y && cross(from, to, at) < 0:
		return -1
	}
	return 0
}

// floorDiv divides, and rounds down.
func floorDiv(a, b int64) int32 {
	quotient := a / b
	if a%b != 0 && (a < 0) != (b < 0) {
		quotient--
	}
	return int32(quotient)
}

// doubleArea is positive for a counterclockwise ring.
func (r Ring) doubleArea() (area int64) {
	for i := 2; i < len(r); i++ {
		area += cross(r[0], r[i-1], r[i])
	}
	return area
}

// isConvexShell reports whether the ring turns left at every point, and goes around once.
func (r Ring) isConvexShell() bool {
	a := r[len(r)-2]
	b := r[len(r)-1]
	peaks := 0
	for _, c := range r {
		if cross(a, b, c) <= 0 {
			return false
		}
		if b.key() > max(a.key(), c.key()) {
			peaks++
		}
		a = b
		b = c
	}
	return peaks == 1
}

// surrounds reports whether the ring is around another one, with which it shares at most vertices.
func (r Ring) surrounds(other Ring) bool {
	// In doubled coordinates, the middle of an edge is on the grid.
	middle := Point{other[0].X + other[1].X, other[0].Y + other[1].Y}
	var winding int32
	from := r[len(r)-1]
	for _, to := range r {
		winding += windingOf(Point{2 * from.X, 2 * from.Y}, Point{2 * to.X, 2 * to.Y}, middle)
		from = to
	}
	return winding != 0
}

// box is a bounding box that includes its sides.
type box struct{ minX, minY, maxX, maxY int32 }

func boxOf(a, b Point) box { return box{min(a.X, b.X), min(a.Y, b.Y), max(a.X, b.X), max(a.Y, b.Y)} }

func (r Ring) box() box {
	b := boxOf(r[0], r[0])
	for _, p := range r {
		b = b.with(p)
	}
	return b
}

func (b box) with(p Point) box {
	return box{min(b.minX, p.X), min(b.minY, p.Y), max(b.maxX, p.X), max(b.maxY, p.Y)}
}

// intersects combines the sign bits of four differences, because branches on them would be mispredicted.
func (b box) intersects(o box) bool {
	return (o.maxX-b.minX)|(b.maxX-o.minX)|(o.maxY-b.minY)|(b.maxY-o.minY) >= 0
}

func (b box) has(p Point) bool { return b.intersects(box{p.X, p.Y, p.X, p.Y}) }

func (b box) contains(o box) bool {
	return b.has(Point{o.minX, o.minY}) && b.has(Point{o.maxX, o.maxY})
}
