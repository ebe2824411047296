package index

import (
	"cmp"
	"iter"
	"slices"
	"sort"

	"github.com/honua-io/honua-gitops/internal/geo/cql"
)

// sortKey is a column by which features are sorted.
type sortKey struct {
	Column

	descending bool
	index      *columnIndex // nil: the values are read from the features
}

// mirror converts between the ranks of the key's column index and ranks in the key's direction. Features without a value
// come last in both.
func (k *sortKey) mirror(rank int) int {
	if k.descending && rank < k.index.meta.Values {
		return k.index.meta.Values - 1 - rank
	}
	return rank
}

// rank returns that of a feature in the key's direction.
func (k *sortKey) rank(feature int) int { return k.mirror(int(k.index.ranks[feature])) }

// group returns the features with a rank in the key's direction, in file order.
func (k *sortKey) group(rank int) []uint32 {
	rank = k.mirror(rank)
	return k.index.features(cql.Range{From: rank, To: rank + 1})
}

// before returns the number of features that precede a rank in the key's direction.
func (k *sortKey) before(rank int) int {
	starts := k.index.starts
	values := k.index.meta.Values
	if k.descending && rank < values {
		return int(starts[values] - starts[values-rank])
	}
	return int(starts[rank])
}

// ordering is the order of a query, and the part of it from which the page is taken. Features that are equal in all keys
// are in file order.
type ordering struct {
	sorter

	keys []sortKey
	// cursor is where the page begins, or where it ends if backwards is set. It is nil for the first page.
	cursor    *boundary
	backwards bool
}

// boundary is the place in an ordering just before a feature, which need not exist.
type boundary struct {
	values []any // for the keys without an index
	// ranks are for the keys with an index: 2r+1 for the value with rank r, and 2r for a missing value just before it.
	ranks   []int
	feature int
}

// boundaryAt returns the boundary before a feature with these values.
func (o *ordering) boundaryAt(values []any, feature int) *boundary {
	b := &boundary{values: values, ranks: make([]int, len(values)), feature: feature}
	for i := range o.keys {
		key := &o.keys[i]
		if key.index == nil {
			continue
		}
		keys := key.index.keys(o.data)
		compare := func(rank int) int {
			var value any
			if rank < keys.Values {
				value = keys.At(key.mirror(rank))
			}
			return cql.CompareSortValues(value, values[i], key.descending)
		}
		rank := sort.Search(keys.Values, func(rank int) bool { return compare(rank) >= 0 })
		b.ranks[i] = 2 * rank
		if compare(rank) == 0 {
			b.ranks[i]++
		}
	}
	return b
}

// boundaryOf returns the boundary before a feature of the file.
func (o *ordering) boundaryOf(feature int) *boundary {
	b := &boundary{values: make([]any, len(o.keys)), ranks: make([]int, len(o.keys)), feature: feature}
	for i := range o.keys {
		if key := &o.keys[i]; key.index != nil {
			b.ranks[i] = 2*key.rank(feature) + 1
		} else {
			b.values[i] = o.data.key(key.Column, feature)
		}
	}
	return b
}

// beyond reports whether a feature lies beyond a boundary in the direction of reading.
func (o *ordering) beyond(feature int, b *boundary) bool {
	for i := range o.keys {
		var order int
		if key := &o.keys[i]; key.index != nil {
			order = cmp.Compare(2*key.rank(feature)+1, b.ranks[i])
		} else {
			order = cql.CompareSortValues(o.data.key(key.Column, feature), b.values[i], key.descending)
		}
		if order != 0 {
			return (order < 0) == o.backwards
		}
	}
	return (feature < b.feature) == o.backwards
}

// first returns the first page.to features beyond the cursor, in the direction of reading, out of at most total features.
// Those before page.from are in any order. It holds about twice as many in memory: when its buffer is full, it keeps the
// better half, and from then on takes only features that beat the last of these.
func (o *ordering) first(features iter.Seq[int], total int, page positions) []sortEntry {
	const minBuffer = 64
	full := max(2*page.to, minBuffer)
	last := page.to - 1
	best := make([]sortEntry, 0, min(full, total))
	var cutoff *boundary
	for batch := range batches(features) {
		if o.ended() {
			return nil
		}
		o.keys[0].prefetch(o.data, batch)
		for _, feature := range batch {
			beaten := cutoff != nil && o.beyond(feature, cutoff)
			if beaten || (o.cursor != nil && !o.beyond(feature, o.cursor)) {
				continue
			}
			best = append(best, sortEntry{feature: uint32(feature)})
			if len(best) == full {
				best = o.truncate(best, positions{last, page.to})
				cutoff = o.boundaryOf(int(best[last].feature))
			}
		}
	}
	return o.truncate(best, page)
}

// truncate sorts the wanted positions in the direction of reading, and drops the entries after them.
func (o *ordering) truncate(entries []sortEntry, wanted positions) []sortEntry {
	if o.backwards {
		o.sortByAll(entries, positions{len(entries) - wanted.to, len(entries) - wanted.from}, o.keys)
		slices.Reverse(entries)
	} else {
		o.sortByAll(entries, wanted, o.keys)
	}
	return entries[:min(wanted.to, len(entries))]
}

func featuresOf(entries []sortEntry) iter.Seq[int] {
	return func(yield func(int) bool) {
		for _, e := range entries {
			if !yield(int(e.feature)) {
				return
			}
		}
	}
}
