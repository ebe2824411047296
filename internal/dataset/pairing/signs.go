package pairing

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

// maxNamedColumns limits the columns that the message of a sign names.
const maxNamedColumns = 3

// Evidence is a sign of a broken export, with the rows that show it. The zero value is no sign.
type Evidence struct {
	Code, Message string
	// Rows yields the affected rows of the new table in ascending order. It may read both tables.
	Rows iter.Seq[int]
	// Columns lists the columns that contain contact details. It is set, instead of Message, only if Code is
	// model.SignContactDetails, because the caller reports each of these columns separately.
	Columns []string
}

// findSigns looks for the signs of a broken export that need pairs. Most detectors decide from the tally that they need
// not read the features again.
func (r *Result) findSigns(ctx context.Context, t *tally) (found []Evidence) {
	if *r.Change.Before == 0 { // there is nothing to compare with
		return FirstSigns(r.matcher.next.Side, 0)
	}
	detectors := []func(*tally) Evidence{
		r.outliers, r.duplicates, r.mostMoved, r.garbledText, r.uniformColumn, r.shiftedColumns,
		r.emptiedColumns, r.emptiedCells, // after mostMoved, which may excuse the loss
		r.changedForms,
	}
	for _, detect := range detectors {
		if ctx.Err() != nil {
			break
		}
		if sign := detect(t); sign.Code != "" {
			found = append(found, sign)
		}
	}
	return found
}

// rowsWhere yields the rows of the new features that satisfy a condition. i is none for an added feature.
func (m *matcher) rowsWhere(affected func(i, j int32) bool) iter.Seq[int] {
	return func(yield func(int) bool) {
		for j, i := range m.next.partner {
			if affected(i, int32(j)) && !yield(int(m.next.Rows[j])) {
				return
			}
		}
	}
}

// rowsAmong yields the rows of some new features, which may be in any order.
func (m *matcher) rowsAmong(features []int32) iter.Seq[int] {
	listed := make([]bool, len(m.next.Rows))
	for _, j := range features {
		listed[j] = true
	}
	return m.rowsWhere(func(_, j int32) bool { return listed[j] })
}

// changedRows yields the new rows of the pairs in which a changed value satisfies a condition.
func (m *matcher) changedRows(affected func(i int32, column int, is []byte) bool) iter.Seq[int] {
	return m.rowsWhere(func(i, j int32) bool {
		return i != none && slices.ContainsFunc(m.diffValues(i, j), func(column int) bool {
			return affected(i, column, m.next.values(j).values[column])
		})
	})
}

func listColumns(names []string) string {
	if more := len(names) - maxNamedColumns; more > 0 {
		return fmt.Sprintf("%s and %s", strings.Join(names[:maxNamedColumns], ", "), english.Plural(more, "more column", "more columns"))
	}
	return strings.Join(names, ", ")
}

// outOf formats "186 of 1,855 features".
func outOf(count, total int) string {
	return quantity.Number(count) + " of " + english.Plural(total, "feature", "features")
}
