package pairing

import (
	"context"
	"math"
	"math/bits"
	"slices"

	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
)

// rule says which of the unpaired features may become pairs.
type rule struct {
	// key must be equal; features for which it is not ok take no part. Nil: all have the same key.
	key func(s *side, i int32) (key uint64, ok bool)
	// radius is how far their centres may be apart, in degrees. 0: anywhere, also without a geometry.
	radius float64
	// accept is a further condition, or nil.
	accept func(i, j int32) bool
	// cost chooses among several candidates. Nil: they are equally good, and are paired in their order.
	cost func(i, j int32) float64
	// skipCrowds leaves out features that have more candidates than can be tried.
	skipCrowds bool
}

const (
	// joinBudget is the number of candidates that one join tries, unless that leaves fewer than minCandidates for each feature.
	joinBudget    = 250_000
	minCandidates = 4
	// maxPassed is how many more features of a cell of the grid are passed over because they are too far away.
	maxPassed = 64
	// cellSize is the width of such a cell, in radii. Most searches stay inside one cell.
	cellSize = 16
	// maxRounds limits how often features compete for partners before the rest take what they find.
	maxRounds = 4
)

// join is a hash join of the unpaired features. Its entries are places in the list of the new ones.
type join struct {
	*matcher
	rule
	chain []int32 // by entry: the next one with the same key, or none
	slots []slot  // with open addressing
	limit int     // of the candidates for one feature
	found []int32
	// crowded is set if a feature had more candidates than the limit.
	crowded bool
}

// slot has a key and its first entry, or none if it is free. A lookup waits for main memory, so both lie together, and the
// key is split to avoid padding.
type slot struct {
	key   [2]uint32
	first int32
}

// pairBy pairs what a rule allows. It reports whether some features had too many candidates to try them all. If the context
// ends, it leaves features unpaired.
func (m *matcher) pairBy(ctx context.Context, r rule) (crowded bool) {
	if m.done() || ctx.Err() != nil {
		return false
	}
	x := newJoin(ctx, m, r)
	waiting := m.old.unpaired
	for round := 0; r.cost != nil && round < maxRounds && len(waiting) > 0; round++ {
		before := len(waiting)
		waiting = x.compete(ctx, waiting)
		if len(waiting) > before-before/8 {
			break // they all want the same few
		}
	}
	for _, i := range waiting {
		if ctx.Err() != nil {
			break
		}
		if entry, _ := x.best(i); entry != none {
			m.pair(i, m.next.unpaired[entry])
		}
	}
	for _, s := range []*side{m.old, m.next} {
		s.unpaired = slices.DeleteFunc(s.unpaired, func(i int32) bool { return s.partner[i] != none })
	}
	return x.crowded && ctx.Err() == nil
}

func newJoin(ctx context.Context, m *matcher, r rule) *join {
	n := len(m.next.unpaired)
	x := &join{
		matcher: m, rule: r, chain: make([]int32, n), slots: slices.Repeat([]slot{{first: none}}, 1<<bits.Len(uint(n+n/2))),
		limit: max(minCandidates, joinBudget/len(m.old.unpaired)),
	}
	for entry, j := range slices.Backward(m.next.unpaired) {
		if ctx.Err() != nil {
			break
		}
		key, ok := x.keyOf(m.next, j)
		if !ok {
			continue
		}
		if r.radius > 0 {
			key = cellKey(key, x.cell(m.next.centres[j][0]), x.cell(m.next.centres[j][1]))
		}
		slot := x.slot(key)
		x.chain[entry] = slot.first
		slot.key = halves(key)
		slot.first = int32(entry)
	}
	return x
}

func (x *join) keyOf(s *side, i int32) (uint64, bool) {
	switch {
	case x.radius > 0 && !s.located(i):
		return 0, false
	case x.key == nil:
		return 0, true
	}
	return x.key(s, i)
}

func (x *join) cell(degrees float64) int64 {
	const limit = 1000 // a file that was served before may have numbers that are no degrees
	return int64(math.Round(min(max(degrees, -limit), limit) / (cellSize * x.radius)))
}

func cellKey(key uint64, column, row int64) uint64 {
	return rawjson.MixHashes(rawjson.MixHashes(key, uint64(column)), uint64(row))
}

func halves(key uint64) [2]uint32 { return [2]uint32{uint32(key), uint32(key >> 32)} }

func (x *join) slot(key uint64) *slot {
	for at := key; ; at++ {
		if slot := &x.slots[at&uint64(len(x.slots)-1)]; slot.first == none || slot.key == halves(key) {
			return slot
		}
	}
}

// compete lets each feature choose a partner, and gives each partner to the one that fits best. Otherwise a removed feature
// could take the partner of its neighbour. It returns those that lost.
func (x *join) compete(ctx context.Context, features []int32) (losers []int32) {
	winners := slices.Repeat([]int32{none}, len(x.chain))
	costs := make([]float64, len(x.chain))
	for _, i := range features {
		if ctx.Err() != nil {
			break
		}
		entry, cost := x.best(i)
		if entry == none {
			continue
		}
		if winners[entry] == none || cost < costs[entry] {
			winners[entry], i = i, winners[entry]
			costs[entry] = cost
		}
		if i != none {
			losers = append(losers, i)
		}
	}
	for entry, i := range winners {
		if i != none {
			x.pair(i, x.next.unpaired[entry])
		}
	}
	slices.Sort(losers)
	return losers
}

// best returns the entry that fits an old feature best, or none.
func (x *join) best(i int32) (best int32, least float64) {
	best = none
	if !x.search(i) {
		x.crowded = true
		if x.skipCrowds {
			return none, 0
		}
	}
	for _, entry := range x.found {
		j := x.next.unpaired[entry]
		if x.accept != nil && !x.accept(i, j) {
			continue
		}
		if x.cost == nil {
			return entry, 0
		}
		if cost := x.cost(i, j); best == none || cost < least {
			best = entry
			least = cost
		}
	}
	return best, least
}

// search collects the candidates for an old feature, and reports whether these are all.
func (x *join) search(i int32) (complete bool) {
	x.found = x.found[:0]
	key, ok := x.keyOf(x.old, i)
	if !ok {
		return true
	}
	if x.radius == 0 {
		return x.collect(i, key)
	}
	complete = true
	centre := x.old.centres[i]
	for column := x.cell(centre[0] - x.radius); column <= x.cell(centre[0]+x.radius); column++ {
		for row := x.cell(centre[1] - x.radius); row <= x.cell(centre[1]+x.radius); row++ {
			complete = x.collect(i, cellKey(key, column, row)) && complete
		}
	}
	return complete
}

// collect adds the candidates with one key. It unlinks entries that have a partner, so that nobody passes them again.
func (x *join) collect(i int32, key uint64) (complete bool) {
	previous := int32(none)
	seen := 0
	for entry := x.slot(key).first; entry != none; entry = x.chain[entry] {
		j := x.next.unpaired[entry]
		switch {
		case x.next.partner[j] != none && previous != none:
			x.chain[previous] = x.chain[entry]
			continue
		case x.next.partner[j] != none: // the first entry stays, because a slot without one counts as free
		case len(x.found) == x.limit || seen > x.limit+maxPassed:
			return false
		case x.radius == 0 || within(x.old.centres[i], x.next.centres[j], x.radius):
			x.found = append(x.found, entry)
		}
		previous = entry
		seen++
	}
	return true
}
