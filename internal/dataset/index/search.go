package index

import (
	"context"
	"crypto/sha256"
	"fmt"
	"iter"
	"math"
	"slices"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/model"
)

const (
	// maxBuffered is the number of features above which a page is streamed in the order of an index, if there is one.
	maxBuffered = 1 << 14
	// An index remembers the number of matches of its latest keptCounts queries with more than costlyCount candidates. So
	// further pages, and the pages of a layer with a filter, need not count again.
	keptCounts  = 256
	costlyCount = 1 << 12
)

// countKey is a hash of the conditions of a query.
type countKey [sha256.Size]byte

// search finds the page of one query, and counts its matches.
type search struct {
	data    *Index
	columns *columnLease
	order   ordering

	terms      allOf
	driver     int // the position of the most selective term
	candidates int // of that term
	// recheck is the whole filter, if it hides rows and column indexes answer it.
	recheck allOf

	// page has the positions of the page among the matches, and one more, which shows that the page is not the last.
	page positions

	matched  int
	countKey *countKey   // nil if the count is not worth remembering
	matches  *featureSet // nil if they were not collected
}

func (x *Index) newSearch(ctx context.Context, layer *model.Layer, q geo.Query, v *view, columns *columnLease) (*search, error) {
	s := &search{data: x, columns: columns, order: ordering{sorter: sorter{data: x, ended: endedFunc(ctx)}}}
	if err := s.bindConditions(ctx, layer, q, v.row); err != nil {
		return nil, err
	}
	for _, by := range q.Sort {
		c := Column{Name: by.Property, Type: cql.KeyType(x.typeOf(ctx, layer, by.Property))}
		s.order.keys = append(s.order.keys, sortKey{Column: c, descending: by.Descending, index: columns.get(c)})
	}
	if q.From != nil {
		shown, err := x.Visible(layer)
		if err != nil {
			return nil, err
		}
		// A caller that does not apply the layer's filter sees all rows.
		cursor, err := s.order.readCursor(v.ids, q, func(feature int) bool { return shown(feature) || s.terms.holds(feature) })
		if err != nil {
			return nil, err
		}
		s.order.cursor = cursor
		s.order.backwards = q.From.Before
	}
	if !s.order.backwards {
		s.page.from = min(q.Offset, x.Len())
	}
	s.page.to = s.page.from + min(q.Limit, x.Len()) + 1
	return s, nil
}

// bindConditions sets the terms, and chooses the one to start from. The page is read through shown.
func (s *search) bindConditions(ctx context.Context, layer *model.Layer, q geo.Query, shown *row) error {
	x := s.data
	filter := q.Where
	where, err := x.areaOf(q.BBox)
	if err != nil {
		return err
	}
	if filter == nil {
		if where != nil {
			s.terms = allOf{&areaCondition{data: x, where: where, ended: s.order.ended}}
		}
		return nil
	}
	selected, err := x.selection(ctx, filter)
	if err != nil {
		return err
	}
	s.terms = x.bind(ctx, layer, selected, s.columns)
	if layer.Filter != "" && s.columns.inUse() {
		s.recheck = selected.scans(shown)
	}
	if where != nil {
		s.addArea(&areaCondition{data: x, where: where, ended: s.order.ended})
	}
	s.driver, s.candidates = s.terms.mostSelective(x.Len())
	if _, known := s.rangeCount(); !known && s.candidates > costlyCount {
		s.countKey = new(countKey(sha256.Sum256(fmt.Append(nil, filter.Key(), q.BBox))))
	}
	return nil
}

// addArea inserts a term after the ranges, which are cheaper to test, and before the scans.
func (s *search) addArea(area *areaCondition) {
	ranges, _ := s.terms.split()
	s.terms = slices.Insert(s.terms, len(ranges), condition(area))
}

// rangeCount returns the number of matches if one column index gives it.
func (s *search) rangeCount() (count int, known bool) {
	if len(s.terms) != 1 {
		return 0, false
	}
	_, known = s.terms[0].(*rangeCondition)
	return s.candidates, known
}

// knownCount returns the number of matches if they need not be counted.
func (s *search) knownCount() (count int, known bool) {
	if s.countKey != nil {
		return s.data.counts.Get(*s.countKey)
	}
	return s.rangeCount()
}

// rememberCount is called after the query has succeeded.
func (s *search) rememberCount() {
	if s.countKey != nil {
		s.data.counts.Add(*s.countKey, s.matched, 1)
	}
}

// run sets matched. It returns the matches beyond the cursor in the direction of reading, at least as many as are wanted, and
// how many of them precede the page. Those may be in any order. If the context has ended, the results are meaningless.
func (s *search) run() (matches iter.Seq[int], skip int) {
	o := &s.order
	if len(s.terms) == 0 && o.canWalk() {
		s.matched = s.data.Len()
		w := s.newWalk(func(int) bool { return true }, math.MaxInt)
		w.seek()
		return w.features, w.page.from
	}
	count, known := s.knownCount()
	if known {
		s.matched = count
		if page, ok := s.tryWalk(s.terms.holds, s.candidates); ok {
			return page, s.page.from
		}
	}
	s.collect()
	switch {
	case len(o.keys) == 0 && o.backwards:
		return s.matches.before(o.cursor.feature), s.page.from
	case len(o.keys) == 0:
		return s.matches.from(o.window(nil).From), s.page.from
	case o.canWalk() && min(s.page.to, s.matched) > maxBuffered:
		return s.newWalk(s.matches.has, math.MaxInt).features, s.page.from
	}
	if page, ok := s.tryWalk(s.matches.has, s.matched); ok {
		return page, s.page.from
	}
	// In a file that is sorted the other way round, each feature would beat all before it.
	return featuresOf(o.first(s.matches.shuffled(), s.matched, s.page)), s.page.from
}

func (s *search) newWalk(keep func(int) bool, budget int) *walk {
	return &walk{ordering: &s.order, window: s.order.window(s.terms), keep: keep, page: s.page, budget: budget}
}

// tryWalk looks for the page in the order of the query, if matches are so frequent that this promises to take far fewer
// tests than the budget. If they are not spread evenly, it gives up when the budget is spent.
func (s *search) tryWalk(keep func(int) bool, budget int) (matches iter.Seq[int], ok bool) {
	if s.matched == 0 {
		return featuresOf(nil), true
	}
	if !s.order.canWalk() || s.page.to > maxBuffered {
		return nil, false
	}
	w := s.newWalk(keep, budget)
	expected := float64(s.page.to) * float64(w.len()) / float64(s.matched)
	if 2*expected > float64(budget) {
		return nil, false
	}
	found := make([]int, 0, s.page.to)
	for feature := range w.features {
		found = append(found, feature)
		if len(found) == s.page.to {
			break
		}
	}
	return slices.Values(found), w.budget >= 0
}

// collect finds and counts all matches: it takes the candidates of the most selective term, and tests them in file order.
func (s *search) collect() {
	s.matches = s.data.newSet()
	rest := s.terms
	if len(s.terms) == 0 {
		s.matches.fill()
	} else if s.terms[s.driver].collect(s.matches) {
		rest = slices.Delete(slices.Clone(rest), s.driver, s.driver+1)
	}
	if len(rest) > 0 {
		s.retain(rest)
	}
	s.matched = s.matches.len()
}

// retain removes the matches for which one of the terms does not hold. It reads only those that the column indexes let pass.
func (s *search) retain(terms allOf) {
	ranges, others := terms.split()
	prefetch := s.data.prefetchRecords
	if slices.ContainsFunc(others, isArea) && !slices.ContainsFunc(others, isScan) {
		prefetch = s.data.locator().prefetch
	}
	for batch := range batches(s.matches.from(0)) {
		if s.order.ended() {
			return
		}
		batch = s.retainBatch(batch, ranges)
		if len(others) > 0 {
			prefetch(batch)
			s.retainBatch(batch, others)
		}
	}
}

// retainBatch is retain for some matches. It returns those that stay.
func (s *search) retainBatch(batch []int, terms allOf) []int {
	if len(terms) == 0 {
		return batch
	}
	kept := batch[:0]
	for _, feature := range batch {
		if terms.holds(feature) {
			kept = append(kept, feature)
		} else {
			s.matches.remove(feature)
		}
	}
	return kept
}

func (s *search) close() {
	if s.matches != nil {
		s.data.freeSet(s.matches)
	}
}
