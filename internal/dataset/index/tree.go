package index

import (
	"math"
	"slices"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo/planar"
	"github.com/honua-io/honua-gitops/internal/geo/rtree"
)

// box is a range of longitude and latitude that includes its boundary.
type box struct{ minX, minY, maxX, maxY float64 }

// nowhere returns a box that intersects no other.
func nowhere() box { return box{math.Inf(1), math.Inf(1), math.Inf(-1), math.Inf(-1)} }

func (b box) empty() bool { return b.minX > b.maxX }

func (b box) meets(o box) bool {
	return b.minX <= o.maxX && b.maxX >= o.minX && b.minY <= o.maxY && b.maxY >= o.minY
}

func (b box) inside(o box) bool {
	return b.minX >= o.minX && b.maxX <= o.maxX && b.minY >= o.minY && b.maxY <= o.maxY
}

func (b box) bound() orb.Bound {
	return orb.Bound{Min: orb.Point{b.minX, b.minY}, Max: orb.Point{b.maxX, b.maxY}}
}

func (b box) union(o box) box {
	return box{min(b.minX, o.minX), min(b.minY, o.minY), max(b.maxX, o.maxX), max(b.maxY, o.maxY)}
}

func boxOf(b orb.Bound) box { return box{b.Min[0], b.Min[1], b.Max[0], b.Max[1]} }

// box32 is a box that is rounded outwards to half of the size.
type box32 struct{ minX, minY, maxX, maxY float32 }

func (b box) rounded() box32 {
	return box32{rtree.RoundDown(b.minX), rtree.RoundDown(b.minY), rtree.RoundUp(b.maxX), rtree.RoundUp(b.maxY)}
}

func (b box32) wide() box {
	return box{float64(b.minX), float64(b.minY), float64(b.maxX), float64(b.maxY)}
}

// tree is a packed R-tree. Items are sorted into tiles (sort-tile-recursive, Leutenegger et al. 1997), and each
// node has up to fanout of them. levels[0] has the boxes of the items, and the last level has at most fanout
// boxes.
type tree struct {
	items  []uint32
	levels [][]box32
	exact  func(item uint32) box
}

const (
	fanoutBits = 4
	fanout     = 1 << fanoutBits
)

// sortTiles returns the items whose boxes are not empty in the order of the tree, each in the lower half of a key.
func sortTiles(scratch []uint64, count int, boxAt func(item uint32) box32) []uint64 {
	return rtree.SortTiles(scratch, count, fanout, func(item uint32) (x, y float32, ok bool) {
		b := boxAt(item)
		return b.minX + b.maxX, b.minY + b.maxY, !b.wide().empty()
	})
}

// appendParents adds the box around each group of a level.
func appendParents(parents, level []box32) []box32 {
	for group := range slices.Chunk(level, fanout) {
		whole := nowhere()
		for _, b := range group {
			whole = whole.union(b.wide())
		}
		parents = append(parents, whole.rounded())
	}
	return parents
}

// search calls found with each item whose exact box intersects the area, in any order. If inside is set, the box is
// wholly in the area.
func (t *tree) search(area box, found func(item uint32, inside bool)) {
	t.searchNode(len(t.levels)-1, 0, area, nil, found)
}

// searchWithin is search for an area of any shape.
func (t *tree) searchWithin(area *planar.Area, found func(item uint32, inside bool)) {
	t.searchNode(len(t.levels)-1, 0, boxOf(area.Bound()), area, found)
}

// searchNode searches the children of a node. shape is the area inside bounds, or nil if the area is that box.
func (t *tree) searchNode(level, from int, bounds box, shape *planar.Area, found func(item uint32, inside bool)) {
	boxes := t.levels[level]
	for at := from; at < min(from+fanout, len(boxes)); at++ {
		b := boxes[at].wide()
		if !b.meets(bounds) {
			continue
		}
		inside := b.inside(bounds)
		if shape != nil {
			relation := shape.Locate(b.bound())
			if relation == planar.Outside {
				continue
			}
			inside = relation == planar.Inside
		}
		switch {
		case inside:
			below := level * fanoutBits
			for _, item := range t.items[at<<below : min((at+1)<<below, len(t.items))] {
				found(item, true)
			}
		case level > 0:
			t.searchNode(level-1, at*fanout, bounds, shape, found)
		case t.exact(t.items[at]).meets(bounds):
			found(t.items[at], false)
		}
	}
}

// estimate returns an upper bound for the number of items that search finds, without reading the lowest level. It stops
// counting at limit.
func (t *tree) estimate(area box, limit int) int {
	top := len(t.levels) - 1
	return t.estimateNode(top, 0, area, limit)
}

func (t *tree) estimateNode(level, from int, area box, limit int) (count int) {
	boxes := t.levels[level]
	for at := from; at < min(from+fanout, len(boxes)) && count < limit; at++ {
		b := boxes[at].wide()
		switch {
		case !b.meets(area):
		case level <= 1 || b.inside(area):
			count += 1 << (level * fanoutBits)
		default:
			count += t.estimateNode(level-1, at*fanout, area, limit-count)
		}
	}
	return count
}
