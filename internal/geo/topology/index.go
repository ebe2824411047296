package topology

import (
	"math/bits"
	"slices"
	"sort"
)

// stripIndex finds edges by their boxes. It divides the plane into horizontal strips, each of which lists its edges from
// left to right. Strips are a few times as high as the average edge, so most edges are in only one.
type stripIndex struct {
	bound      box
	heightBits int
	entries    []entry
	starts     []int32 // of each strip in entries, and the end of the last

	columns, order []int32 // scratch
}

type entry struct {
	box

	edge  int32
	reach int32 // the largest maxX in the strip up to here
}

// build uses two counting sorts: by the left end, and then by strip.
func (x *stripIndex) build(edges []edge) {
	bound := edges[0].box()
	heights := 0
	for i := range edges {
		e := &edges[i]
		bound = bound.with(e.from)
		heights += int(abs(e.to.Y - e.from.Y))
	}
	x.bound = bound
	x.heightBits = bits.Len(uint(4 * heights / len(edges)))
	x.columns = zeroed(x.columns, int(bound.maxX-bound.minX)+1)
	x.starts = zeroed(x.starts, x.stripAt(bound.maxY)+2)
	for i := range edges {
		b := edges[i].box()
		x.columns[b.minX-bound.minX]++
		for strip := x.stripAt(b.minY); strip <= x.stripAt(b.maxY); strip++ {
			x.starts[strip]++
		}
	}
	x.order = zeroed(x.order, accumulate(x.columns))
	for i := range edges {
		end := &x.columns[edges[i].box().minX-bound.minX]
		*end--
		x.order[*end] = int32(i)
	}
	x.entries = zeroed(x.entries, accumulate(x.starts))
	for _, i := range slices.Backward(x.order) {
		b := edges[i].box()
		for strip := x.stripAt(b.minY); strip <= x.stripAt(b.maxY); strip++ {
			x.starts[strip]--
			x.entries[x.starts[strip]] = entry{box: b, edge: i}
		}
	}
	for strip := range x.strips() {
		entries := x.strip(strip)
		reach := bound.minX
		for i := range entries {
			reach = max(reach, entries[i].maxX)
			entries[i].reach = reach
		}
	}
}

func (x *stripIndex) strips() int         { return len(x.starts) - 1 }
func (x *stripIndex) stripAt(y int32) int { return int(y-x.bound.minY) >> x.heightBits }
func (x *stripIndex) strip(i int) []entry { return x.entries[x.starts[i]:x.starts[i+1]] }

// search visits the edges whose boxes intersect an area within the bound, once in each strip.
func (x *stripIndex) search(area box, work *budget, visit func(edge int32)) {
	for strip := x.stripAt(area.minY); strip <= x.stripAt(area.maxY) && !work.exhausted(); strip++ {
		entries := x.strip(strip)
		first := sort.Search(len(entries), func(i int) bool { return entries[i].reach >= area.minX })
		i := first
		for ; i < len(entries) && entries[i].minX <= area.maxX; i++ {
			if entries[i].intersects(area) {
				visit(entries[i].edge)
			}
		}
		work.spend(i - first)
	}
}

// pairs visits each two edges whose boxes intersect, once in each strip.
func (x *stripIndex) pairs(work *budget, visit func(a, b int32)) {
	for strip := range x.strips() {
		entries := x.strip(strip)
		for i := range entries {
			a := &entries[i]
			k := i + 1
			for ; k < len(entries) && entries[k].minX <= a.maxX; k++ {
				if a.intersects(entries[k].box) {
					visit(a.edge, entries[k].edge)
				}
			}
			if !work.spend(k - i) {
				return
			}
		}
	}
}

// accumulate replaces counts by their running totals, and returns the last one.
func accumulate(counts []int32) int {
	var total int32
	for i, count := range counts {
		total += count
		counts[i] = total
	}
	return int(total)
}

// zeroed is make with reuse of memory.
func zeroed[T any](old []T, length int) []T { return append(old[:0], make([]T, length)...) }

func abs[T int32 | int64](n T) T { return max(n, -n) }
