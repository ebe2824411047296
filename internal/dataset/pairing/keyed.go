package pairing

import (
	"context"
	"math"
	"slices"
)

// byUniqueName returns other pairs than a matcher has, by a column of unique strings, or nil if they are no better.
//
// If most features move, some come to lie where a neighbour was. Those accidental pairs disagree in every column, and
// pairByValues would conclude from them that there is no key.
func (m *matcher) byUniqueName(ctx context.Context, fresh func() *matcher) *matcher {
	var columns []int
	for column, share := range m.distinctShares(m.old) {
		if share >= uniqueShare && slices.Contains([]string{"string", "uuid"}, m.columns[column].Type) {
			columns = append(columns, column)
		}
	}
	keys := m.followKeys(columns[:min(len(columns), maxKeys)])
	if len(keys) == 0 {
		return nil
	}
	disputed := slices.ContainsFunc(keys[0].pairs, func(pair [2]int32) bool { return m.old.partner[pair[0]] != pair[1] })
	if !disputed {
		return nil
	}
	other := fresh()
	other.pairIdentical(ctx)
	other.pairBy(ctx, rule{key: other.columnKey(keys[0].column)})
	other.pairByContent(ctx)
	if ctx.Err() != nil {
		return nil
	}
	if current := m.differences(other, math.MaxInt); other.differences(m, current) < current {
		return other
	}
	return nil
}
