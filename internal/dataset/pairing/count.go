package pairing

import (
	"math"
	"slices"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// columnCount says in how many pairs a column had a value, gets another one, and loses it.
type columnCount struct{ had, changed, lost int }

// count compares all pairs.
func (r *Result) count() {
	m, c := r.matcher, &r.Change
	c.Added, c.Removed = len(m.next.unpaired), len(m.old.unpaired)
	counts := make([]columnCount, len(m.columns))
	var ways []float32
	var changed []int32
	for i, j := range m.pairs(math.MaxInt) {
		differing := m.countValues(i, j, counts)
		moved, rounded := m.diffGeometry(i, j)
		if rounded {
			c.Rounded++
		}
		if !m.sameID(i, j) {
			c.Renumbered++
		}
		if !moved {
			if len(differing) > 0 {
				changed = append(changed, i)
			}
			continue
		}
		c.Moved++
		a, b := m.old.geometry(i), m.next.geometry(j)
		switch {
		case b.empty():
			c.LostGeometry++
		case !a.empty() && !a.near(b):
			ways = append(ways, float32(distance(a.bound().Center(), b.bound().Center())))
			if m.unrelated(i, differing) {
				c.Replaced++
			}
		}
	}
	c.Changed = len(changed)
	r.countColumns(counts)
	if slices.Contains(r.rewritten, true) {
		changed = slices.DeleteFunc(changed, func(i int32) bool { return !r.edits(m.diffValues(i, m.old.partner[i])) })
	}
	c.Edited = c.Added + c.Removed + c.Moved + len(changed)
	r.countDisplaced(ways)
}

// countValues is diffValues, and adds the pair to the counts.
func (m *matcher) countValues(i, j int32, counts []columnCount) []int {
	differing := m.diffValues(i, j)
	a, b := m.old.values(i), m.next.values(j)
	for _, column := range differing {
		counts[column].changed++
	}
	for _, column := range a.filled {
		if blank(a.values[column]) {
			continue
		}
		counts[column].had++
		if blank(b.values[column]) {
			counts[column].lost++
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
	columns.Changed, r.rewritten = map[string]int{}, make([]bool, len(counts))
	for column, count := range counts {
		name := r.matcher.columns[column].Name
		if count.changed > 0 {
			columns.Changed[name] = count.changed
		}
		if 2*count.lost > count.had {
			columns.Emptied = append(columns.Emptied, name)
		}
		r.rewritten[column] = catalog.Rewritten(count.changed, *r.Change.Before-r.Change.Removed)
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
		r.Change.Displaced, r.Change.Distance = len(ways), math.Round(float64(ways[len(ways)/2]))
	}
}

// Extent returns the box around the features of a side. ok is false if none has a geometry.
func Extent(s Side) (extent orb.Bound, ok bool) {
	var g shape
	for _, row := range s.Rows {
		g.read(s.Table.Geometry(int(row)))
		if g.empty() {
			continue
		}
		if b := g.bound(); ok {
			extent = extent.Union(b)
		} else {
			extent, ok = b, true
		}
	}
	return extent, ok
}
