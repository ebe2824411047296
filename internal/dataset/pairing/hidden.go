package pairing

import (
	"context"
	"math"
	"slices"
)

// Reveal follows the rows that a layer's filter hid before the change. It returns the new rows of those among the added
// features, and how many are still hidden; the rest were deleted. The sides have the hidden rows of the two tables that were
// compared, and may have more columns than the layer publishes. It fails only if the context ends.
func (r *Result) Reveal(ctx context.Context, hiddenBefore, hiddenAfter Side) (revealed []int, stillHidden int, err error) {
	// The rows that are still hidden compete for partners, or an added feature could pass for a hidden one at the same place.
	candidates := hiddenAfter
	candidates.Rows = slices.Grow(slices.Clip(hiddenAfter.Rows), r.Change.Added)
	for _, j := range r.matcher.next.unpaired {
		candidates.Rows = append(candidates.Rows, r.matcher.next.Rows[j])
	}
	m := match(ctx, hiddenBefore, candidates, r.Change.Columns.Renamed, r.matcher.seed)
	for i, j := range m.pairs(math.MaxInt) {
		switch {
		case int(j) < len(hiddenAfter.Rows):
			stillHidden++
		case m.sameGeometry(i, j) || !m.unrelated(i, m.diffValues(i, j)): // else a new feature has taken a row number
			revealed = append(revealed, int(candidates.Rows[j]))
		}
	}
	return revealed, stillHidden, ctx.Err()
}
