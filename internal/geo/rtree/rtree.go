// Package rtree has the algorithms that packed R-trees share, whichever way they store their nodes.
package rtree

import (
	"math"
	"slices"
)

// SortTiles orders the items 0 to count-1 so that each run of `fanout` items covers a small area (sort-tile-recursive,
// Leutenegger et al. 1997). It leaves out the items for which `position` returns false.
//
// Each item is in the lower half of a key of the result, which reuses the memory of the empty slice `scratch`. Plain
// numbers sort several times as fast as items that have to be looked up.
func SortTiles(scratch []uint64, count, fanout int, position func(item uint32) (x, y float32, ok bool)) []uint64 {
	keys := slices.Grow(scratch, count)
	for item := range uint32(count) {
		if x, _, ok := position(item); ok {
			keys = append(keys, tileKey(x, item))
		}
	}
	slices.Sort(keys)
	tiles := max(1, int(math.Ceil(math.Sqrt(float64(len(keys))/float64(fanout)))))
	for strip := range slices.Chunk(keys, (len(keys)/tiles/fanout+1)*fanout) {
		for i, key := range strip {
			_, y, _ := position(uint32(key))
			strip[i] = tileKey(y, uint32(key))
		}
		slices.Sort(strip)
	}
	return keys
}

// tileKey returns a number that sorts like the coordinate.
func tileKey(coordinate float32, item uint32) uint64 {
	const sign = 1 << 31
	ordered := math.Float32bits(coordinate)
	if ordered&sign != 0 {
		ordered = ^ordered
	} else {
		ordered |= sign
	}
	return uint64(ordered)<<32 | uint64(item)
}

// RoundDown returns the greatest float32 that is not above v.
func RoundDown(v float64) float32 {
	near := float32(v)
	if float64(near) > v {
		return math.Nextafter32(near, float32(math.Inf(-1)))
	}
	return near
}

// RoundUp returns the least float32 that is not below v.
func RoundUp(v float64) float32 { return -RoundDown(-v) }
