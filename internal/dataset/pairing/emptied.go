package pairing

import (
	"slices"

	"github.com/honua-io/honua-gitops/internal/dataset/reader/cell"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

const (
	// minLost is the least number of lost values that is a sign, unless they are those of a fifth of the features.
	minLost = 10
	// minLostThird is the number of lost values from which a third of a column suffices.
	minLostThird = 20
	// minLostCells is the number of lost values from which a hundredth of a column raises cells-emptied.
	minLostCells = 20
)

// turnover counts the pairs that had a value in a column, lose it, and gain one.
type turnover struct{ had, lost, gained int }

func (t *turnover) change(wasAbsent, isAbsent bool) {
	switch {
	case isAbsent && !wasAbsent:
		t.lost++
	case wasAbsent && !isAbsent:
		t.gained++
	}
}

func (t *turnover) losesMost(pairs int) bool {
	return 2*t.lost > t.had && (t.lost >= minLost || 5*t.lost >= pairs)
}

func (t *turnover) losesThird() bool { return 3*t.lost >= t.had && t.lost >= minLostThird }

func (c *columnCount) isEmptied(pairs int) bool {
	return c.filled.losesMost(pairs) || c.known.losesMost(pairs) || c.known.losesThird()
}

// missing reports whether a value is blank, or a marker that programs write for no value, such as "#N/A".
func missing(value []byte) bool {
	return value == nil || (rawjson.IsString(value) && cell.IsMissing(value[1:len(value)-1])) || string(value) == `"\\N"`
}

// emptiedColumns finds the columns that lose many of their values.
func (r *Result) emptiedColumns(t *tally) Evidence {
	m := r.matcher
	var columns []int
	var names []string
	for column, count := range t.columns {
		if count.isEmptied(r.kept()) {
			columns = append(columns, column)
			names = append(names, m.columns[column].Name)
		}
	}
	if len(columns) == 0 {
		return Evidence{}
	}
	rows := m.changedRows(func(_ int32, column int, is []byte) bool { return missing(is) && slices.Contains(columns, column) })
	if emptied := r.Change.Columns.Emptied; len(emptied) > 0 {
		sign := datachange.ColumnsEmptied(emptied)
		return Evidence{Code: sign.Code, Message: sign.Message, Rows: rows}
	}
	return Evidence{
		Code: model.SignColumnEmptied, Rows: rows,
		Message: "a third or more of the values become empty or a marker such as NA, in " + listColumns(names),
	}
}

// emptiedCells finds the columns that lose some dozens of values, but too few for emptiedColumns.
func (r *Result) emptiedCells(t *tally) Evidence {
	m := r.matcher
	affected := make([]bool, len(t.columns))
	var names []string
	total := 0
	for column, count := range t.columns {
		lost := count.known.lost
		if lost >= minLostCells && 100*lost >= count.known.had && !count.isEmptied(r.kept()) {
			affected[column] = true
			names = append(names, m.columns[column].Name)
			total += lost
		}
	}
	if total == 0 {
		return Evidence{}
	}
	rows := m.changedRows(func(i int32, column int, is []byte) bool {
		return affected[column] && missing(is) && !missing(m.old.values(i).values[column])
	})
	return Evidence{
		Code: model.SignCellsEmptied, Rows: rows,
		Message: quantity.Number(total) + " values become empty or a marker such as NA, in " + listColumns(names),
	}
}

// excuseMovedValues no longer calls a column emptied whose values have only gone to other features.
func (r *Result) excuseMovedValues(t *tally) {
	columns := r.Change.Columns
	columns.Emptied = nil
	for column := range t.columns {
		count := &t.columns[column]
		count.filled.lost -= count.filled.gained
		count.known.lost -= count.known.gained
		if count.filled.losesMost(r.kept()) {
			columns.Emptied = append(columns.Emptied, r.matcher.columns[column].Name)
		}
	}
}
