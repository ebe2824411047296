package index

import (
	"sort"

	"github.com/honua-io/honua-gitops/internal/geo/cql"
)

// walk reads the features in the order of a query, beginning at its cursor, and tests one after the other. It needs no
// sort, and can stop when the page is full. The order must be that of the file, or its first key must have an index.
type walk struct {
	*ordering

	// window has the ranks of the first key, or else the features, outside which nothing is wanted.
	window cql.Range
	keep   func(feature int) bool
	// page has the positions that are wanted among the features still to come. Those before it may come in any order.
	page   positions
	budget int // tests; the walk gives up when it is negative
}

// canWalk reports whether the features can be read in order without sorting all of them.
func (o *ordering) canWalk() bool { return len(o.keys) == 0 || o.keys[0].index != nil }

// window returns the part of the order that lies beyond the cursor, and that the conditions on the first key allow.
func (o *ordering) window(terms allOf) cql.Range {
	window := cql.Range{To: o.data.Len()}
	if len(o.keys) > 0 {
		window = o.keys[0].allowed(terms)
	}
	if o.cursor == nil {
		return window
	}
	tied := cql.Range{From: o.cursor.feature, To: o.cursor.feature}
	if len(o.keys) > 0 {
		tied = cql.Range{From: o.cursor.ranks[0] / 2, To: (o.cursor.ranks[0] + 1) / 2}
	}
	if o.backwards {
		window.To = min(window.To, tied.To)
	} else {
		window.From = max(window.From, tied.From)
	}
	return window
}

// allowed returns the ranks in the key's direction outside which the terms do not hold.
func (k *sortKey) allowed(terms allOf) cql.Range {
	for _, term := range terms {
		c, isRange := term.(*rangeCondition)
		if !isRange || c.index != k.index || len(c.ranges) == 0 {
			continue
		}
		lowest := c.ranges[0].From
		highest := c.ranges[len(c.ranges)-1].To - 1
		if highest < k.index.meta.Values {
			first := k.mirror(lowest)
			last := k.mirror(highest)
			return cql.Range{From: min(first, last), To: max(first, last) + 1}
		}
	}
	return cql.Range{To: k.index.meta.Values + 1}
}

// len returns the number of features in the window.
func (w *walk) len() int {
	if len(w.keys) == 0 {
		return w.window.To - w.window.From
	}
	return w.keys[0].before(w.window.To) - w.keys[0].before(w.window.From)
}

// seek moves the start of the window as close to the page as possible. It is for queries without conditions.
func (w *walk) seek() {
	if len(w.keys) == 0 || w.page.from == 0 {
		w.window.From += w.page.from
		w.page = w.page.after(w.page.from)
		return
	}
	key := &w.keys[0]
	from := w.window.From
	target := key.before(from) + w.page.from
	w.window.From += sort.Search(w.window.To-from, func(i int) bool { return key.before(from+i+1) > target })
	w.page = w.page.after(key.before(w.window.From) - key.before(from))
}

// features yields the features that pass the test.
func (w *walk) features(yield func(int) bool) {
	if len(w.keys) == 0 {
		w.test(w.len(), func(i int) int { return w.window.From + i }, yield)
		return
	}
	advance := func(feature int) bool {
		w.page = w.page.after(1)
		return yield(feature)
	}
	for i := range w.window.To - w.window.From {
		rank := w.window.From + i
		if w.backwards {
			rank = w.window.To - 1 - i
		}
		if !w.group(w.keys[0].group(rank), advance) {
			return
		}
	}
}

// group yields those of some features that pass the test and lie beyond the cursor. They are equal in the first key, and in
// file order. It reports whether the walk goes on.
func (w *walk) group(group []uint32, yield func(int) bool) bool {
	if len(w.keys) > 1 && len(group) > 1 {
		return w.sortGroup(group, yield)
	}
	if w.cursor != nil {
		at := sort.Search(len(group), func(i int) bool { return w.beyond(int(group[i]), w.cursor) != w.backwards })
		if w.backwards {
			group = group[:at]
		} else {
			group = group[at:]
		}
	}
	return w.test(len(group), func(i int) int { return int(group[i]) }, yield)
}

// sortGroup is group for features that further keys have to sort.
func (w *walk) sortGroup(group []uint32, yield func(int) bool) bool {
	if len(group) > w.budget {
		w.budget = -1
		return false
	}
	complete := false
	best := w.first(func(yield func(int) bool) {
		complete = w.test(len(group), func(i int) int { return int(group[i]) }, yield)
	}, len(group), w.page)
	if !complete {
		return false
	}
	for _, e := range best {
		if !yield(int(e.feature)) {
			return false
		}
	}
	return true
}

// test yields those of count features that pass the test, in the direction of reading. It reports whether the walk goes on.
func (w *walk) test(count int, featureAt func(int) int, yield func(int) bool) bool {
	for i := range count {
		w.budget--
		if w.budget < 0 || (w.budget%64 == 0 && w.ended()) {
			return false
		}
		if w.backwards {
			i = count - 1 - i
		}
		if feature := featureAt(i); w.keep(feature) && !yield(feature) {
			return false
		}
	}
	return true
}
