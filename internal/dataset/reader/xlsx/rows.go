package xlsx

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"github.com/honua-io/honua-gitops/internal/dataset/reader/csvfile"
	"github.com/honua-io/honua-gitops/internal/syntax/cellrange"
)

// rows implements csvfile.Rows for a surveyed sheet. As in Excel's CSV export, every row has the width of the sheet.
type rows struct {
	sheet  *sheet
	stored storedRows
	err    error

	row csvfile.Row
	// `merged` has the ranges that include the current row, and `below` those that begin further down.
	merged, below []cellrange.Range
}

func newRows(s *sheet) *rows {
	row := csvfile.Row{Cells: make([][]byte, s.width), Types: make([]csvfile.CellType, s.width)}
	if s.cache.dropped {
		return &rows{sheet: s, stored: newRowParser(s), row: row, below: s.merged}
	}
	return &rows{sheet: s, stored: &cachedRows{rest: s.cache.encoded}, row: row, below: s.merged}
}

func (r *rows) Row() csvfile.Row { return r.row }

func (r *rows) Err() error { return cmp.Or(r.stored.failure(), r.err) }

func (r *rows) Scan() bool {
	for r.err == nil {
		stored := r.stored.next()
		if stored == nil || stored.number > r.sheet.area.Bottom {
			return false
		}
		if stored.hidden && r.sheet.skipsHiddenRows {
			continue
		}
		r.fill(stored)
		r.clearCovered()
		if slices.ContainsFunc(r.row.Cells, isFilled) {
			return r.Err() == nil
		}
	}
	return false
}

func isFilled(text []byte) bool { return len(bytes.TrimSpace(text)) > 0 }

func (r *rows) fill(stored *storedRow) {
	r.row.Line = stored.number
	clear(r.row.Cells)
	clear(r.row.Types)
	for _, c := range stored.cells {
		if c.kind.Has(csvfile.FormulaCell) && r.sheet.hasPlaceholders {
			c.kind = c.kind&csvfile.SumCell | csvfile.UncalculatedCell
			c.text = []byte(csvfile.Uncalculated)
		}
		if c.column < len(r.row.Cells) {
			r.row.Cells[c.column] = c.text
			r.row.Types[c.column] = c.kind
		}
	}
	if stored.uncalculated > 0 {
		r.err = fmt.Errorf("row %d, column %d has a formula without a stored result; open the workbook in Excel or LibreOffice, and save it again",
			stored.number, stored.uncalculated)
	}
}

// clearCovered empties the cells under a merged range, except its first. LibreOffice keeps their values, which nobody sees.
func (r *rows) clearCovered() {
	row := r.row.Line
	for len(r.below) > 0 && r.below[0].Top <= row {
		r.merged = append(r.merged, r.below[0])
		r.below = r.below[1:]
	}
	r.merged = slices.DeleteFunc(r.merged, func(m cellrange.Range) bool { return m.Bottom < row })
	covered := 0
	for _, m := range r.merged {
		covered += max(1, m.Right-m.Left+1)
		if covered > cellrange.MaxColumns {
			r.err = damaged(fmt.Errorf("merged cells overlap in row %d", row))
			return
		}
		first := m.Left
		if row == m.Top {
			first++
		}
		for column := max(first, 0); column <= min(m.Right, len(r.row.Cells)-1); column++ {
			r.row.Cells[column] = nil
			r.row.Types[column] = csvfile.UntypedCell
		}
	}
}
