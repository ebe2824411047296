package index

import (
	"sort"

	"github.com/honua-io/honua-gitops/internal/geo/cql"
)

// walk reads the features in the order of a query, beginning at its cursor, and tests one after the other. It needs no
// sort, and can stop when the page is full. The order must be that of the file, or its first key must have an index.
type walk struct {
	*ordering

	// window has the positions in the order outside which no feature is wanted. It separates no equal values.
	window cql.Range
	keep   func(feature int) bool
	want   int // features; no more are read
	budget int // tests; the walk gives up when it is negative
}

// canWalk reports whether the features can be read in order without sorting all of them.
func (o *ordering) canWalk() bool { return len(o.keys) == 0 || o.keys[0].index != nil }

// window returns the positions that lie beyond the cursor, and that the conditions on the first key allow.
func (o *ordering) window(terms allOf) cql.Range {
	window := cql.Range{To: o.data.Len()}
	for _, term := range terms {
		c, isRange := term.(*rangeCondition)
		if !isRange || len(c.ranges) == 0 || len(o.keys) == 0 || c.index != o.keys[0].index {
			continue
		}
		if hull := (cql.Range{From: c.ranges[0].From, To: c.ranges[len(c.ranges)-1].To}); hull.To <= c.index.meta.Values {
			window = o.keys[0].mirrorRange(hull)
		}
	}
	if o.cursor == nil {
		return window
	}
	at := o.cursorPositions()
	if o.backwards {
		window.To = min(window.To, at.To)
	} else {
		window.From = max(window.From, at.From)
	}
	return window
}

// cursorPositions returns the positions of the features that tie with the cursor in the first key. The range may be empty.
func (o *ordering) cursorPositions() cql.Range {
	if len(o.keys) == 0 {
		return cql.Range{From: o.cursor.feature, To: o.cursor.feature}
	}
	position, exists := o.cursor.ranks[0]/2, o.cursor.ranks[0]%2 == 1
	if !exists {
		return cql.Range{From: position, To: position}
	}
	_, positions := o.keys[0].group(position)
	return positions
}

// skip shortens the window by up to count positions, and returns how many are left to skip. It is for queries without conditions.
func (w *walk) skip(count int) int {
	to := w.window.From + count
	if to >= w.window.To {
		w.window.From = w.window.To
		return 0
	}
	w.window.From = to
	if len(w.keys) > 0 {
		_, positions := w.keys[0].group(to)
		w.window.From = positions.From
	}
	return to - w.window.From
}

// features yields the features that pass the test.
func (w *walk) features(yield func(int) bool) {
	if len(w.keys) == 0 {
		w.test(w.window.To-w.window.From, func(i int) int { return w.window.From + i }, yield)
		return
	}
	for rest := w.window; rest.From < rest.To; {
		position := rest.From
		if w.backwards {
			position = rest.To - 1
		}
		group, positions := w.keys[0].group(position)
		if w.backwards {
			rest.To = min(position, positions.From)
		} else {
			rest.From = positions.To
		}
		if !w.group(group, yield) {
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
	}, w.want)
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
