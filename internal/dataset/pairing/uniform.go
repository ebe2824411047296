package pairing

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/honua-io/honua-gitops/internal/model"

	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

// maxRecounts limits the columns whose distinct values are counted in all pairs, after a sample has made them suspects.
const maxRecounts = 3

// variety counts the values of a column in some pairs. Blank values do not count.
type variety struct {
	column                int
	filled, before, after int // before and after are distinct values
}

func (v variety) mostlyDistinct() bool { return 2*v.before > v.filled }

// uniformColumn finds a column of mostly distinct values that collapses to a tenth of them, as after a fill-down or a lost
// number format. It looks at pairs only, so that removed features make no difference.
func (r *Result) uniformColumn(t *tally) Evidence {
	m := r.matcher
	var columns []int
	for column, count := range t.columns {
		if 3*count.changed > count.filled.had && 2*count.filled.lost <= count.filled.had {
			columns = append(columns, column)
		}
	}
	suspects := slices.DeleteFunc(m.varieties(columns, sampleSize), func(v variety) bool {
		return !v.mostlyDistinct() || 10*v.after > 9*v.before
	})
	slices.SortStableFunc(suspects, func(a, b variety) int { return cmp.Compare(a.after*b.before, b.after*a.before) })
	for _, suspect := range suspects[:min(len(suspects), maxRecounts)] {
		v := m.varieties([]int{suspect.column}, math.MaxInt)[0]
		if v.mostlyDistinct() && 10*v.after <= v.before {
			message := fmt.Sprintf("the column %s goes from %s distinct values to %s",
				m.columns[v.column].Name, quantity.Number(v.before), quantity.Number(v.after))
			rows := m.changedRows(func(_ int32, column int, _ []byte) bool { return column == v.column })
			return Evidence{Code: model.SignColumnUniform, Message: message, Rows: rows}
		}
	}
	return Evidence{}
}

// varieties counts the values of some columns, which are sorted, in about limit pairs.
func (m *matcher) varieties(columns []int, limit int) []variety {
	if len(columns) == 0 {
		return nil
	}
	before := make([][]uint64, len(columns))
	after := make([][]uint64, len(columns))
	collect := func(hashes [][]uint64, r *record) {
		for _, column := range r.filled {
			if n, found := slices.BinarySearch(columns, column); found && !blank(r.values[column]) {
				hashes[n] = append(hashes[n], m.hashCell(column, r.values[column]))
			}
		}
	}
	for i, j := range m.pairs(limit) {
		collect(before, m.old.values(i))
		collect(after, m.next.values(j))
	}
	list := make([]variety, len(columns))
	for n, column := range columns {
		list[n] = variety{column: column, filled: len(before[n]), before: countDistinct(before[n]), after: countDistinct(after[n])}
	}
	return list
}
