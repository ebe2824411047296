package mvt

import (
	"slices"

	"github.com/paulmach/orb"
)

// mesh draws a network with four nodes in each block. Two nodes are linked if a merged line leads from the square of one into
// that of the other, so connected lines stay connected. A node lies on a line, so sparse roads keep their course.
type mesh struct {
	squares grid
	nodes   []node
}

type node struct {
	x, y  int16 // in units
	flags uint8
}

func (n node) position() vertex { return vertex{X: int32(n.x), Y: int32(n.y)} }

// newMesh reduces the merged lines. Where an unmerged line passes, the node lies on that one, so that side streets join it.
func newMesh(merged, unmerged *network, blocks grid) *mesh {
	m := &mesh{squares: newGrid(blocks.bits - 1)}
	m.nodes = make([]node, m.squares.len())
	side := 1 << (m.squares.bits - pixelSizeBits)
	order := centreFirst(side)
	for row := range m.squares.width {
		for column := range m.squares.width {
			corner := (row*spanPixels + column) * side
			at, found := merged.firstVisited(corner, order)
			if !found {
				continue
			}
			if junction, found := unmerged.firstVisited(corner, order); found {
				at = junction
			}
			n := node{x: pixelCentre(at % spanPixels), y: pixelCentre(at / spanPixels), flags: visited}
			for i := range side {
				n.flags |= merged.pixels[corner+i*spanPixels+side-1] & linkedEast
				n.flags |= merged.pixels[corner+(side-1)*spanPixels+i] & linkedSouth
			}
			m.nodes[row*m.squares.width+column] = n
		}
	}
	return m
}

func pixelCentre(index int) int16 { return int16(index*pixel + pixel/2 - buffer) }

// centreFirst returns the offsets of a square's pixels from its corner, ordered by their distance from its centre.
func centreFirst(side int) []int {
	var offsets []int
	for i := range side * side {
		offsets = append(offsets, i/side*spanPixels+i%side)
	}
	distance := func(offset int) int {
		x := 2*(offset%spanPixels) + 1 - side
		y := 2*(offset/spanPixels) + 1 - side
		return x*x + y*y
	}
	slices.SortStableFunc(offsets, func(a, b int) int { return distance(a) - distance(b) })
	return offsets
}

func (n *network) firstVisited(corner int, offsets []int) (at int, found bool) {
	if n.pixels == nil {
		return 0, false
	}
	for _, offset := range offsets {
		if n.pixels[corner+offset] != 0 {
			return corner + offset, true
		}
	}
	return 0, false
}

// blocks yields the first node of each block that has lines.
func (m *mesh) blocks(yield func(int) bool) {
	width := m.squares.width
	for row := 0; row < len(m.nodes); row += 2 * width {
		for first := row; first < row+width; first += 2 {
			flags := m.nodes[first].flags | m.nodes[first+1].flags | m.nodes[first+width].flags | m.nodes[first+width+1].flags
			if flags != 0 && !yield(first) {
				return
			}
		}
	}
}

// draw draws the links that start in a block, and a pixel for each node without any.
func (m *mesh) draw(out *pen, first int) {
	width := m.squares.width
	for i := range 2 {
		m.drawLinks(out, first+i*width, 1, linkedEast)
		m.drawLinks(out, first+i, width, linkedSouth)
	}
	for _, at := range [...]int{first, first + 1, first + width, first + width + 1} {
		if n := m.nodes[at]; n.flags == visited && !m.has(at-1, linkedEast) && !m.has(at-width, linkedSouth) {
			out.dash(orb.Point{float64(n.x - pixel/2), float64(n.y)})
		}
	}
}

func (m *mesh) has(at int, flag uint8) bool { return at >= 0 && m.nodes[at].flags&flag != 0 }

// drawLinks draws the links of two consecutive nodes as one path.
func (m *mesh) drawLinks(out *pen, first, step int, link uint8) {
	path := make([]vertex, 0, 3)
	for at := first; at <= first+step; at += step {
		if !m.has(at, link) {
			continue
		}
		if len(path) == 0 {
			path = append(path, m.nodes[at].position())
		}
		path = append(path, m.nodes[at+step].position())
	}
	if len(path) > 0 {
		out.path(path)
	}
}

// attach extends an unmerged line to the nodes at its ends.
func (m *mesh) attach(line []orb.Point) []orb.Point {
	nodeAt := func(end orb.Point) []orb.Point {
		if n := m.nodes[m.squares.indexOf(end)]; n.flags != 0 {
			return []orb.Point{{float64(n.x), float64(n.y)}}
		}
		return nil
	}
	return slices.Concat(nodeAt(line[0]), line, nodeAt(line[len(line)-1]))
}
