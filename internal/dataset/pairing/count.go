package pairing

import (
	"context"
	"math"
	"slices"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo/envelope"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
)

// columnCount counts the pairs by what happens to their value in one column.
type columnCount struct {
	changed, garbled int
	// filled follows the values that are not blank, and known those that are no marker such as NA either.
	filled, known turnover
	// sample has some of the old features whose value is replaced by a known one.
	sample evenSample
	// unpadded has the new features whose value has lost leading zeros.
	unpadded []int32
}

// tally is what the pass over all pairs collects besides the numbers of the change.
type tally struct {
	columns  []columnCount
	located  int       // pairs that have a geometry on both sides
	moved    []int32   // the new features that have another geometry
	revalued []int32   // the new features that have other values
	moves    []float32 // how far those among the located ones move, in metres, ascending
	ways     []float32 // those moves that are more than a small correction
	// unpaddedIDs has the new features whose id has lost leading zeros.
	unpaddedIDs []int32
	// geometries has the result of diffGeometry by new feature, so that listing the differences parses none.
	geometries []geometryVerdict
}

type geometryVerdict struct{ moved, rounded bool }

// kept returns the number of pairs.
func (r *Result) kept() int { return *r.Change.Before - r.Change.Removed }

// count compares all pairs. It returns nil if the context ends.
func (r *Result) count(ctx context.Context) *tally {
	m := r.matcher
	c := &r.Change
	c.Added = len(m.next.unpaired)
	c.Removed = len(m.old.unpaired)
	t := &tally{columns: make([]columnCount, len(m.columns)), geometries: make([]geometryVerdict, len(m.next.Rows))}
	var changed []int32
	for i, j := range m.pairs(math.MaxInt) {
		if ctx.Err() != nil {
			return nil
		}
		differing := m.countValues(i, j, t.columns)
		if len(differing) > 0 {
			t.revalued = append(t.revalued, j)
		}
		moved, rounded := m.diffGeometry(i, j)
		t.geometries[j] = geometryVerdict{moved: moved, rounded: rounded}
		if rounded || (!moved && len(m.rounded) > 0) {
			c.Rounded++
		}
		if !m.sameID(i, j) {
			c.Renumbered++
			if losesZeros(m.old.id(i), m.next.id(j)) {
				t.unpaddedIDs = append(t.unpaddedIDs, j)
			}
		}
		if moved {
			r.countMove(t, i, j, differing)
			continue
		}
		if !rawjson.IsNull(m.old.geometryText(i)) {
			t.located++
		}
		if len(differing) > 0 {
			changed = append(changed, i)
		}
	}
	c.Changed = len(changed)
	r.countColumns(t.columns)
	if slices.Contains(r.rewritten, true) {
		changed = slices.DeleteFunc(changed, func(i int32) bool { return !r.edits(m.diffValues(i, m.old.partner[i])) })
	}
	c.Edited = c.Added + c.Removed + c.Moved + len(changed)
	r.countDisplaced(t.ways)
	slices.Sort(t.moves)
	if n := len(t.moves); n > 0 {
		c.MedianMove = roundMove(t.moves[(n-1)/2])
		c.LargestMove = roundMove(t.moves[n-1])
	}
	return t
}

// roundMove rounds to centimetres.
func roundMove(metres float32) float64 { return math.Round(float64(metres)*100) / 100 }

// countMove counts a pair whose geometries differ.
func (r *Result) countMove(t *tally, i, j int32, differing []int) {
	m := r.matcher
	c := &r.Change
	c.Moved++
	t.moved = append(t.moved, j)
	a := m.old.geometry(i)
	b := m.next.geometry(j)
	switch {
	case b.empty():
		c.LostGeometry++
		return
	case a.empty():
		c.GainedGeometry++
		return
	}
	move := float32(distance(a.centre(), b.centre()))
	if len(b.positions) > 1 && reshaped(a, b) {
		c.Reshaped++
	}
	t.located++
	t.moves = append(t.moves, move)
	if a.near(b) {
		return
	}
	t.ways = append(t.ways, move)
	if m.unrelated(i, differing) {
		c.Replaced++
	}
}

// countValues is diffValues, and adds the pair to the counts.
func (m *matcher) countValues(i, j int32, counts []columnCount) []int {
	differing := m.diffValues(i, j)
	a := m.old.values(i)
	b := m.next.values(j)
	for _, column := range differing {
		count := &counts[column]
		was := a.values[column]
		is := b.values[column]
		count.changed++
		count.filled.change(blank(was), blank(is))
		count.known.change(missing(was), missing(is))
		if !missing(is) {
			count.sample.add(i)
		}
		if losesZeros(was, is) {
			count.unpadded = append(count.unpadded, j)
		}
		if garbles(was, is) {
			count.garbled++
		}
	}
	for _, column := range a.filled {
		if !blank(a.values[column]) {
			counts[column].filled.had++
		}
		if !missing(a.values[column]) {
			counts[column].known.had++
		}
	}
	return differing
}

// unrelated reports whether most values of a feature change, and most of its texts: a vehicle that reports a new place, time
// and speed keeps its name.
func (m *matcher) unrelated(i int32, differing []int) bool {
	texts := func(columns []int) (count int) {
		for _, column := range columns {
			if m.columns[column].Type == "string" {
				count++
			}
		}
		return count
	}
	filled := m.old.values(i).filled
	return 2*len(differing) > len(filled) && 2*texts(differing) > texts(filled)
}

func (r *Result) countColumns(counts []columnCount) {
	columns := r.Change.Columns
	columns.Changed = map[string]int{}
	r.rewritten = make([]bool, len(counts))
	for column, count := range counts {
		name := r.matcher.columns[column].Name
		if count.changed > 0 {
			columns.Changed[name] = count.changed
		}
		if count.filled.losesMost(r.kept()) {
			columns.Emptied = append(columns.Emptied, name)
		}
		r.rewritten[column] = datachange.Rewritten(count.changed, r.kept())
	}
}

// edits reports whether one of the columns does not change nearly everywhere.
func (r *Result) edits(columns []int) bool {
	return slices.ContainsFunc(columns, func(column int) bool { return !r.rewritten[column] })
}

// countDisplaced counts the ways that are long for the extent that the layer had.
func (r *Result) countDisplaced(ways []float32) {
	if len(ways) == 0 {
		return
	}
	extent, _ := Extent(r.matcher.old.Side)
	far := diagonal(extent) / 10
	ways = slices.DeleteFunc(ways, func(way float32) bool { return float64(way) < far })
	slices.Sort(ways)
	if len(ways) > 0 {
		r.Change.Displaced = len(ways)
		r.Change.Distance = math.Round(float64(ways[len(ways)/2]))
	}
}

// Extent returns the box around the features of a side. It continues beyond 180 if it crosses the antimeridian. ok is false
// if no feature has a geometry.
func Extent(s Side) (extent orb.Bound, ok bool) {
	extent, ok = usualExtent(s)
	if !ok || !envelope.IsWide(extent) {
		return extent, ok
	}
	var narrow envelope.Builder
	var g shape
	for _, row := range s.Rows {
		if box, stored := s.storedBound(row); stored && !envelope.IsWide(box) {
			narrow.AddBox(box)
		} else {
			g.read(s.Table.Geometry(int(row)))
			g.addTo(&narrow)
		}
		if narrow.IsWide() {
			return extent, true
		}
	}
	return narrow.Bound()
}

func usualExtent(s Side) (extent orb.Bound, ok bool) {
	var g shape
	for _, row := range s.Rows {
		if box, stored := s.storedBound(row); stored && ok && encloses(extent, box) {
			continue
		}
		g.read(s.Table.Geometry(int(row)))
		if g.empty() {
			continue
		}
		if b := g.bound(); ok {
			extent = extent.Union(b)
		} else {
			extent = b
			ok = true
		}
	}
	return extent, ok
}
