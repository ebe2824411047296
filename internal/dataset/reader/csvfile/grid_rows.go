package csvfile

import (
	"bytes"
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/honua-io/honua-gitops/internal/dataset/reader/locate"
	"github.com/honua-io/honua-gitops/internal/syntax/cellrange"
)

// This file tells the features of a sheet from the notes and totals around them.

// maxNoteRows limits the notes below a table. More such rows are features that have lost their positions.
const maxNoteRows = 20

// eachGridRow is eachRow for a sheet, where no value can have shifted and no row is short.
func (t *table) eachGridRow(ctx context.Context, skip func(row), visit func(row) error) (odd oddRows, err error) {
	s := t.sheet.Rows()
	for err == nil && s.Scan() {
		r := row{Row: s.Row()}
		if t.hasMargin(r.Row) && r.Line >= t.line {
			odd.margins.add(r.Line)
		}
		t.plainCoordinates(r.Row)
		switch {
		case r.Line == t.line, t.isRepeated(r.Cells):
			continue
		case r.Line <= t.headerEnd, t.countFilled(r.Row) == 0:
		case t.isTotals(r.Row):
			odd.totals.add(r.Line)
		case t.footer > 0 && r.Line >= t.footer:
			odd.footer.add(r.Line)
		default:
			if err = ctx.Err(); err == nil {
				err = visit(r)
			}
			continue
		}
		if skip != nil {
			skip(r)
		}
	}
	return odd, cmp.Or(err, s.Err())
}

// hasValue reports whether a cell is known to show something.
func (r Row) hasValue(column int) bool {
	return !isBlank(r.Cells[column]) && !r.typeOf(column).Has(UncalculatedCell)
}

func isBlank(text []byte) bool { return len(bytes.TrimSpace(text)) == 0 }

// hasMargin reports whether a row has a value beside the table.
func (t *table) hasMargin(r Row) bool {
	return width(r.Cells) > len(t.names) || width(r.Cells[:t.leftMargin]) > 0
}

// countFilled counts the cells of a row in the table that show something, or that would be published if they did.
func (t *table) countFilled(r Row) (count int) {
	for i := t.leftMargin; i < len(t.names); i++ {
		if r.hasValue(i) || (r.typeOf(i).Has(UncalculatedCell) && t.mayPublish(i)) {
			count++
		}
	}
	return count
}

// mayPublish reports whether readers may get a column.
func (t *table) mayPublish(column int) bool {
	switch {
	case column == t.at.x, column == t.at.y, column == t.at.wkt:
		return true
	case len(t.in.Types) == 0:
		return !t.isHidden(column)
	}
	return t.in.Types[t.columns[column].name] != ""
}

// plainCoordinates rewrites the coordinates of a row whose formats show more than a number.
func (t *table) plainCoordinates(r Row) {
	if t.at.wkt >= 0 {
		return
	}
	for _, i := range [2]int{t.at.x, t.at.y} {
		text := r.Cells[i]
		switch {
		case t.projected && r.typeOf(i).Has(CodeCell): // 000\ 000 groups the digits of a northing
			r.Cells[i] = slices.DeleteFunc(bytes.Clone(text), func(c byte) bool { return c < '0' || c > '9' })
		case !t.projected && r.typeOf(i).Has(ReversedCell):
			unsigned, wasNegative := bytes.CutPrefix(text, []byte("-"))
			r.Cells[i] = unsigned
			if !wasNegative {
				r.Cells[i] = slices.Concat([]byte("-"), text)
			}
		}
	}
}

func (t *table) hasPosition(r Row) bool {
	var x, y locate.Coordinate
	if t.at.wkt >= 0 && !t.isPair(r.Cells) {
		return locate.IsGeometry(r.Cells[t.at.wkt])
	}
	if !t.readPoint(&x, &y, r.Cells) {
		return false
	}
	return t.projected || (math.Abs(x.Value) <= 360 && math.Abs(y.Value) <= 90) // the sum of some degrees is usually beyond that
}

// isTotals reports whether a row is the totals row of an Excel table, or has a sum and no position of its own.
func (t *table) isTotals(r Row) bool {
	isDeclared := slices.ContainsFunc(t.sheet.Totals, func(totals cellrange.Range) bool {
		return totals.HasRow(r.Line) && totals.HasColumn(max(t.at.x, t.at.wkt))
	})
	hasSum := slices.ContainsFunc(r.Types[t.leftMargin:len(t.names)], func(kind CellType) bool { return kind.Has(SumCell) })
	sumsPositions := t.at.wkt < 0 && r.typeOf(t.at.x).Has(SumCell)
	return isDeclared || sumsPositions || (hasSum && !t.hasPosition(r))
}

// findFooter finds the notes below the table. A range with a last row says that it has none.
func (t *table) findFooter() error {
	if t.sheet.Range != nil && t.sheet.Range.Bottom < cellrange.MaxRows {
		return nil
	}
	var notes tally
	previous := t.headerEnd
	isApart := false // an empty row lies between the last feature and this row
	s := t.sheet.Rows()
	for s.Scan() {
		r := s.Row()
		filled := t.countFilled(r)
		if r.Line <= t.headerEnd || filled == 0 {
			continue
		}
		isApart = isApart || r.Line > previous+1
		previous = r.Line
		switch {
		case t.isTotals(r):
		case t.looksLikeNote(r, filled, isApart) && !t.hasPosition(r):
			notes.add(r.Line)
		default:
			notes = tally{}
			isApart = false
		}
	}
	if notes.count <= maxNoteRows {
		t.footer = notes.line
	}
	return s.Err()
}

// looksLikeNote tells a note or a sum from a feature whose position is not known yet. `filled` is at least 1.
func (t *table) looksLikeNote(r Row, filled int, isApart bool) bool {
	first := t.leftMargin
	for isBlank(r.Cells[first]) {
		first++
	}
	text := bytes.TrimSpace(r.Cells[first])
	isLabel := isTotal(text) || bytes.HasSuffix(text, []byte(":")) || bytes.HasSuffix(text, []byte("："))
	isLoneText := filled == 1 && r.typeOf(first).Has(TextCell) && !isNumber(text)
	isUnknown := r.typeOf(first).Has(UncalculatedCell)
	return !isUnknown && (isLabel || isLoneText || (isApart && filled <= 2))
}

// withoutHiddenTime returns the day of a cell with a date and a time, if the time is midnight or the format hides it.
func withoutHiddenTime(text []byte, kind CellType) []byte {
	day, clock, _ := bytes.Cut(text, []byte("T"))
	if !kind.Has(TextCell) && (kind.Has(DayCell) || string(clock) == "00:00:00") {
		return day
	}
	return text
}
