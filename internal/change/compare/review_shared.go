package compare

import (
	"context"
	"slices"

	"github.com/honua-io/honua-gitops/internal/dataset/pairing"
	"github.com/honua-io/honua-gitops/internal/model"
)

// narrowToShared removes from two views what either of them hides, and reports whether there was any. What a change
// hides is meant to be private, and what it reveals stays private until somebody has approved it.
func narrowToShared(ctx context.Context, old, next *view) (narrowed bool, err error) {
	size := func() int { return old.count() + next.count() + len(old.side.Columns) + len(next.side.Columns) }
	before := size()
	hidden, err := old.rowsHiddenIn(ctx, next)
	if err != nil {
		return false, err
	}
	revealed, err := next.rowsHiddenIn(ctx, old)
	if err != nil {
		return false, err
	}
	old.narrow(next, hidden)
	next.narrow(old, revealed)
	return size() < before, nil
}

// rowsHiddenIn returns the sorted rows that a view shows, and whose other version is hidden.
func (v *view) rowsHiddenIn(ctx context.Context, other *view) ([]int, error) {
	if other.hiddenCount() == 0 {
		return nil, nil
	}
	result, err := pairing.Compare(ctx, other.side, v.side)
	if err != nil {
		return nil, err
	}
	found, err := followHiddenRows(ctx, result, other, v)
	slices.Sort(found.rows)
	return found.rows, err
}

// narrow removes some rows, and those rows and columns that the definition of the other layer hides.
func (v *view) narrow(other *view, rows []int) {
	passes, err := v.index.Visible(other.layer)
	v.side.Rows = slices.DeleteFunc(v.side.Rows, func(row int32) bool {
		_, listed := slices.BinarySearch(rows, int(row))
		return listed || err != nil || !passes(int(row)) // a filter that does not fit this file may mean any row
	})
	hidden := func(column model.Property) bool {
		listed := other.layer.Properties
		return len(listed) > 0 && !slices.ContainsFunc(listed, func(p model.Property) bool { return p.Name == column.Name })
	}
	v.side.Columns = slices.DeleteFunc(slices.Clone(v.side.Columns), hidden)
	if v.layer.IDColumn != other.layer.IDColumn {
		v.side.Table = withoutIDs{indexTable{Index: v.index}}
		v.side.HasIDs = false
	}
}

// withoutIDs is a table whose ids may be the values of a hidden column.
type withoutIDs struct{ indexTable }

func (withoutIDs) ID(int, []byte) []byte { return nil }
