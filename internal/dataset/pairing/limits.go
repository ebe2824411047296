package pairing

import (
	"bytes"
	"context"
	"math"
	"time"

	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model/changelimit"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
)

// maxStrayIDs is how many features may reappear under another id before the ids count as renumbered.
const maxStrayIDs = 4

// LimitCounts returns the counts that are checked against change limits (I29). `srid` is the CRS of the layer's source,
// which is needed to recognise columns that hold coordinates. `asOf` is when the new data was read from the database or
// committed to Git. LimitCounts fails only if ctx is cancelled.
//
// The counts can differ from those in a plan. A plan pairs old and new features so as to show the fewest differences,
// which can hide removals. Suppose that a load deletes 15% of the rows, and inserts as many rows with the same attributes
// but with new ids and positions. The plan shows these as moved, so the limit on removed features would miss the loss.
// LimitCounts therefore pairs features by id, provided that the ids have not been renumbered.
func (r *Result) LimitCounts(ctx context.Context, srid int, asOf time.Time) (changelimit.Counts, error) {
	counted := r
	stable := r.matcher.by == datachange.MatchedByID
	renumbered := r.Change.Renumbered
	switch {
	case !r.matcher.hasIDs():
		renumbered = 0 // positions in a file change with every inserted row, and no layer could prevent that
	case !stable && 2*renumbered <= r.kept():
		byID := r.pairedByID(ctx)
		if err := ctx.Err(); err != nil {
			return changelimit.Counts{}, err
		}
		if stray := r.strayIDs(byID.matcher); stray <= maxStrayIDs {
			counted = byID
			stable = true
			renumbered = stray
		}
	}
	c := counted.Change
	return changelimit.Counts{
		Before: *c.Before, After: *c.After, Compared: true,
		Removed: c.Removed + c.LostGeometry, LostGeometry: c.LostGeometry, Added: c.Added, Moved: c.Moved - c.LostGeometry,
		Unrecognized: counted.unrecognized(), StableIDs: stable,
		IDs: renumbered, IDColumn: r.matcher.next.IDColumn,
		Columns: counted.columnCounts(srid, asOf),
	}, ctx.Err()
}

// pairedByID compares the same sides again, by their ids alone.
func (r *Result) pairedByID(ctx context.Context) *Result {
	m := newMatcher(r.matcher.old.Side, r.matcher.next.Side, r.Change.Columns.Renamed, r.matcher.seed)
	m.by = datachange.MatchedByID
	m.pairBy(ctx, rule{key: m.idKey})
	byID := &Result{matcher: m, Change: datachange.Summary{Before: r.Change.Before, After: r.Change.After, Columns: &datachange.ColumnChanges{}}}
	byID.tally = byID.count(ctx)
	return byID
}

// strayIDs counts the features that reappear unchanged under another id.
func (r *Result) strayIDs(byID *matcher) (count int) {
	m := r.matcher
	for i, j := range m.pairs(math.MaxInt) {
		if m.sameID(i, j) || !r.sameButID(i, j) {
			continue
		}
		// Of two equal features, either may have been paired with the other one.
		if own := byID.old.partner[i]; own == none || !r.sameButID(i, own) {
			count++
		}
	}
	return count
}

// sameButID reports whether two features differ at most in their ids, and in the columns that change nearly everywhere.
func (r *Result) sameButID(i, j int32) bool {
	m := r.matcher
	for _, column := range m.diffValues(i, j) {
		if !r.rewritten[column] && !m.old.holdsID(i, column) {
			return false
		}
	}
	return m.sameGeometry(i, j)
}

// holdsID reports whether a feature's value in a column is its id.
func (s *side) holdsID(i int32, column int) bool {
	value := s.values(i).values[column]
	return value != nil && bytes.Equal(rawjson.Plain(value), s.id(i))
}

// unrecognized counts the moved features that keep no value by which they could be told from others, apart from their id.
func (r *Result) unrecognized() (count int) {
	if len(r.tally.moved) == 0 {
		return 0
	}
	m := r.matcher
	var keys []int
	for column, share := range m.distinctShares(m.old) {
		if share >= uniqueShare {
			keys = append(keys, column)
		}
	}
	for _, j := range r.tally.moved {
		i := m.next.partner[j]
		before := m.old.geometry(i)
		after := m.next.geometry(j)
		lostOrNear := after.empty() || (!before.empty() && before.near(after))
		if !lostOrNear && !m.keepsKey(i, j, keys) {
			count++
		}
	}
	return count
}

func (m *matcher) keepsKey(i, j int32, keys []int) bool {
	for _, column := range keys {
		was := m.old.values(i).values[column]
		if !blank(was) && bytes.Equal(was, m.next.values(j).values[column]) && !m.old.holdsID(i, column) {
			return true
		}
	}
	return false
}

// columnCounts returns the columns in which a value changes.
func (r *Result) columnCounts(srid int, asOf time.Time) (counts []changelimit.ColumnCount) {
	routine, future := r.routineChanges(srid, asOf)
	for column, count := range r.tally.columns {
		if count.changed > 0 {
			name := r.matcher.columns[column].Name
			counts = append(counts, changelimit.ColumnCount{Name: name, Changed: count.changed, Routine: routine[column], Future: future[column]})
		}
	}
	return counts
}
