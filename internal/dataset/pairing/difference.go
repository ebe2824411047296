package pairing

import (
	"bytes"
	"context"
	"iter"
	"math"
	"regexp"
	"slices"

	"github.com/paulmach/orb"
)

// Difference is a feature of which readers get something else.
type Difference struct {
	// Before and After are its rows in the two tables. One is negative if the feature is added or removed.
	Before, After              int
	Moved, Rounded, Renumbered bool
	// Columns are those that get another value, by their new names.
	Columns []string
	// Edited means that a reviewer should look at the feature, so it is counted in datachange.Summary.Edited.
	Edited bool
}

// Differences yields the old features that differ, in their order, and then the added ones.
func (r *Result) Differences() iter.Seq[Difference] {
	return func(yield func(Difference) bool) {
		m := r.matcher
		for i, j := range m.old.partner {
			d := r.difference(int32(i), j)
			differs := d.Edited || d.Rounded || d.Renumbered || len(d.Columns) > 0
			if differs && !yield(d) {
				return
			}
		}
		for _, j := range m.next.unpaired {
			if !yield(Difference{Before: none, After: int(m.next.Rows[j]), Edited: true}) {
				return
			}
		}
	}
}

// MatchedRows yields the old and the new row of each pair.
func (r *Result) MatchedRows() iter.Seq2[int, int] {
	return func(yield func(before, after int) bool) {
		m := r.matcher
		for i, j := range m.pairs(math.MaxInt) {
			if !yield(int(m.old.Rows[i]), int(m.next.Rows[j])) {
				return
			}
		}
	}
}

// DifferenceAt returns how a row of the new table differs, which may be not at all. ok is false if the layer hides the row.
func (r *Result) DifferenceAt(row int) (d Difference, ok bool) {
	next := r.matcher.next
	j, ok := slices.BinarySearch(next.Rows, int32(row))
	if !ok || next.partner[j] == none {
		return Difference{Before: none, After: row, Edited: true}, ok
	}
	return r.difference(next.partner[j], int32(j)), true
}

func (r *Result) difference(i, j int32) Difference {
	m := r.matcher
	if j == none {
		return Difference{Before: int(m.old.Rows[i]), After: none, Edited: true}
	}
	d := Difference{Before: int(m.old.Rows[i]), After: int(m.next.Rows[j]), Renumbered: !m.sameID(i, j)}
	d.Moved = r.tally.geometries[j].moved
	d.Rounded = r.tally.geometries[j].rounded
	d.Edited = d.Moved
	if len(r.Change.Columns.Renamed) == 0 && bytes.Equal(m.old.properties(i), m.next.properties(j)) { // most need no parsing
		return d
	}
	differing := m.diffValues(i, j)
	slices.Sort(differing)
	for _, column := range differing {
		d.Columns = append(d.Columns, m.columns[column].Name)
	}
	d.Edited = d.Moved || r.edits(differing)
	return d
}

// featuresOf returns the features of a difference that has both.
func (m *matcher) featuresOf(d Difference) (i, j int32) {
	at, _ := slices.BinarySearch(m.next.Rows, int32(d.After))
	return m.next.partner[at], int32(at)
}

// Movement says how one geometry became another, in metres and square metres.
type Movement struct {
	// Distance is the way between the middles of their boxes.
	Distance float64 `json:"distance"`
	// Reshaped is false if the geometry was only shifted. Otherwise Areas or Lengths has its size before and after.
	Reshaped bool      `json:"reshaped,omitempty"`
	Areas    []float64 `json:"areas,omitempty"`
	Lengths  []float64 `json:"lengths,omitempty"`
	// Outline is how far the outline of a reshaped geometry moves at most.
	Outline float64 `json:"outline,omitempty"`
	// Height is the largest difference of heights if nothing else changes, in the unit of the file.
	Height float64 `json:"height,omitempty"`
}

const (
	// largeGeometry is the size of the GeoJSON from which a Movement is kept, in bytes. Smaller ones are quickly measured.
	largeGeometry = 4 << 10
	maxMovements  = 10_000
)

// MovementOf measures a difference that is Moved. It returns nil if one of its geometries is missing. The result must not be
// changed, and is meaningless if the context ends.
func (r *Result) MovementOf(ctx context.Context, d Difference) *Movement {
	m := r.matcher
	i, j := m.featuresOf(d)
	if known := r.movements[j]; known != nil {
		return known
	}
	movement := measure(m.old.geometry(i), m.next.geometry(j))
	if movement != nil && movement.Reshaped {
		change := r.GeometryChangeOf(ctx, d)
		switch change.Kind {
		case Reshape:
			movement.Outline = change.Size
		case HeightChange:
			movement.Height = change.Size
		default: // the other kinds have no size here
		}
	}
	isLarge := len(m.old.geometryText(i))+len(m.next.geometryText(j)) >= largeGeometry
	if isLarge && len(r.movements) < maxMovements && ctx.Err() == nil {
		r.movements[j] = movement
	}
	return movement
}

// measure returns a Movement without Outline and Height, or nil if one of the shapes is empty.
func measure(a, b *shape) *Movement {
	if a.empty() || b.empty() {
		return nil
	}
	m := &Movement{Distance: distance(a.centre(), b.centre()), Reshaped: reshaped(a, b)}
	if !m.Reshaped {
		return m
	}
	oldArea, oldLength := a.size()
	area, length := b.size()
	switch {
	case oldArea+area > 0:
		m.Areas = []float64{oldArea, area}
	case oldLength+length > 0:
		m.Lengths = []float64{oldLength, length}
	}
	return m
}

// reshaped reports whether two geometries that differ do so by more than a shift.
func reshaped(a, b *shape) bool {
	from := a.centre()
	to := b.centre()
	return within(from, to, tolerance) || !a.congruent(b, orb.Point{to[0] - from[0], to[1] - from[1]}, 2*tolerance)
}

var (
	likeName = regexp.MustCompile(`(?i)name|title|label|^nom`)
	// generated matches values by which no person knows a feature: UUIDs and addresses.
	generated = regexp.MustCompile(`(?i)[0-9a-f]{8}-[0-9a-f]{4}-|^"https?:`)
)

// NameColumn returns the column of texts by which people can best tell the features apart, or "".
func (r *Result) NameColumn() string {
	const (
		least = 0.8
		bonus = 0.2
	)
	s := r.matcher.next.Side
	if len(s.Rows) == 0 {
		s = r.matcher.old.Side
	}
	m := newMatcher(Side{Columns: s.Columns}, s, nil, r.matcher.seed)
	name := ""
	best := 0.0
	for column, share := range m.distinctShares(m.next) {
		c := m.columns[column]
		if share < least || c.Type != "string" || generated.Match(m.next.values(0).values[column]) {
			continue
		}
		if likeName.MatchString(c.Name) {
			share += bonus
		}
		if share > best {
			name = c.Name
			best = share
		}
	}
	return name
}
