package index

import (
	"iter"
	"runtime"
)

// The matches of a query lie all over the file, so reading one means waiting for main memory. In a loop that does nothing
// but touch them, the processor fetches many at once.

// batchSize is the number of features that are prefetched together.
const batchSize = 64

// batches yields features in slices of up to batchSize. A slice is valid until the next one is yielded.
func batches(features iter.Seq[int]) iter.Seq[[]int] {
	return func(yield func([]int) bool) {
		batch := make([]int, 0, batchSize)
		for feature := range features {
			batch = append(batch, feature)
			if len(batch) < batchSize {
				continue
			}
			if !yield(batch) {
				return
			}
			batch = batch[:0]
		}
		if len(batch) > 0 {
			yield(batch)
		}
	}
}

// prefetchEntries touches the boxes and lengths of features.
func (x *Index) prefetchEntries(features []int) {
	var sum float64
	for _, feature := range features {
		e := x.entry(feature)
		sum += e.box.minX + float64(e.geometry)
	}
	runtime.KeepAlive(sum)
}

// prefetchRecords touches the beginning of the features, and the beginning and end of their properties.
func (x *Index) prefetchRecords(features []int) {
	x.prefetchEntries(features)
	var sum byte
	for _, feature := range features {
		e := x.entry(feature)
		properties := e.offset + uint64(e.id+e.geometry)
		sum += x.content[e.offset] + x.content[properties] + x.content[properties+uint64(e.properties)]
	}
	runtime.KeepAlive(sum)
}

// prefetch touches what the key reads of features.
func (k *sortKey) prefetch(x *Index, features []int) {
	if k.index == nil {
		x.prefetchRecords(features)
		return
	}
	var sum uint32
	for _, feature := range features {
		sum += k.index.ranks[feature]
	}
	runtime.KeepAlive(sum)
}

// warmedValues is how many values of a column WarmColumns reads. The kernel also maps the pages around each.
const warmedValues = 1 << 15

// WarmColumns maps the pages with which searches in the attached column indexes begin. Without that, the first query takes a
// page fault at each step.
func (x *Index) WarmColumns() {
	for _, name := range x.indexed.names() {
		c := x.indexed.acquire(name)
		if c == nil {
			continue
		}
		_ = x.Guard(func() error { // it revokes a damaged index, which is then built again
			c.warm(x)
			return nil
		})
		c.release()
	}
}

func (c *columnIndex) warm(x *Index) {
	features := make([]int, min(c.meta.Values, warmedValues))
	for i := range features {
		rank := i * c.meta.Values / len(features)
		features[i] = int(c.order[c.starts[rank]])
	}
	x.prefetchRecords(features)
	(&sortKey{index: c}).prefetch(x, features)
}
