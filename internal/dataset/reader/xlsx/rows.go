package xlsx

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/honua-io/honua-gitops/internal/dataset/reader/csvfile"
)

// rows implements csvfile.Rows for a surveyed sheet. As in Excel's CSV export, every row has the width of the sheet.
type rows struct {
	sheet    *sheet
	elements *elements
	header   rowHeader
	err      error

	row  csvfile.Row
	text []byte // of the current row's cells, except for shared strings
	// `merged` has the ranges that include the current row, and `below` those that begin further down.
	merged, below []cellRange
}

func newRows(s *sheet) *rows {
	row := csvfile.Row{Cells: make([][]byte, s.width), Types: make([]csvfile.CellType, s.width)}
	return &rows{sheet: s, elements: newElements(s.part), row: row, below: s.merged}
}

func (r *rows) Row() csvfile.Row { return r.row }

func (r *rows) Err() error { return cmp.Or(r.elements.failure(), r.err) }

func (r *rows) Scan() bool {
	e := r.elements
	for r.err == nil && e.within(0) {
		if !e.is("row") {
			continue
		}
		r.header = readRowHeader(e, r.header)
		if r.header.hidden && r.sheet.skipsHiddenRows {
			continue
		}
		r.readCells()
		r.clearCovered()
		if slices.ContainsFunc(r.row.Cells, isFilled) {
			return r.Err() == nil
		}
	}
	return false
}

func isFilled(text []byte) bool { return len(bytes.TrimSpace(text)) > 0 }

func (r *rows) readCells() {
	e := r.elements
	r.row.Line = r.header.number
	r.text = r.text[:0]
	clear(r.row.Cells)
	clear(r.row.Types)
	c := cellHeader{column: -1}
	for depth := e.depth; e.within(depth); {
		if !e.is("c") {
			continue
		}
		c = readCellHeader(e, c)
		if text, kind := r.readValue(c); len(text) > 0 && c.column < len(r.row.Cells) {
			r.row.Cells[c.column] = text
			r.row.Types[c.column] = kind
		}
	}
}

// readValue reads the current cell to its end. For a formula it returns the result that the workbook has stored.
func (r *rows) readValue(c cellHeader) ([]byte, csvfile.CellType) {
	e := r.elements
	begin := len(r.text)
	hasFormula, hasValue := false, false
	for depth := e.depth; e.within(depth); {
		switch {
		case e.is("f"):
			hasFormula = true
		case e.is("is"):
			r.text = appendRichText(r.text, e)
			hasValue = true
		case e.is("v") && c.kind == textValue: // a formula may give an empty text
			r.text = finishText(e.appendText(r.text), begin, e)
			hasValue = true
		case e.is("v"):
			r.text = e.appendText(r.text)
			hasValue = len(r.text) > begin
		}
	}
	if hasFormula && !hasValue {
		r.err = fmt.Errorf("row %d, column %d has a formula without a stored result; open the workbook in Excel or LibreOffice, and save it again",
			r.header.number, c.column+1)
	}
	if !hasValue {
		return nil, csvfile.UntypedCell
	}
	return r.convert(c, begin)
}

// convert returns the text and the type of the cell whose stored value is r.text[begin:].
func (r *rows) convert(c cellHeader, begin int) ([]byte, csvfile.CellType) {
	book := r.sheet.book
	stored := r.text[begin:]
	kind := csvfile.UntypedCell
	switch c.kind {
	case sharedValue:
		text, found := book.strings.at(integer(bytes.TrimSpace(stored)))
		if !found {
			r.elements.fail("row %d refers to a text that is missing", r.header.number)
		}
		return text, csvfile.TextCell
	case textValue:
		kind = csvfile.TextCell
	case booleanValue:
		r.text = strconv.AppendBool(r.text[:begin], isTrue(stored))
	case numberValue:
		number, err := strconv.ParseFloat(string(bytes.TrimSpace(stored)), 64)
		if err != nil {
			r.elements.fail("row %d has a number that cannot be read", r.header.number)
		}
		var format numberFormat
		if c.style >= 0 && c.style < len(book.formats) {
			format = book.formats[c.style]
		}
		r.text, kind = format.appendNumber(r.text[:begin], number, book.from1904)
	case otherValue:
		r.text = finishText(r.text, begin, r.elements)
	}
	return r.text[begin:], kind
}

// clearCovered empties the cells under a merged range, except its first. LibreOffice keeps their values, which nobody sees.
func (r *rows) clearCovered() {
	row := r.header.number
	for len(r.below) > 0 && r.below[0].top <= row {
		r.merged = append(r.merged, r.below[0])
		r.below = r.below[1:]
	}
	r.merged = slices.DeleteFunc(r.merged, func(m cellRange) bool { return m.bottom < row })
	covered := 0
	for _, m := range r.merged {
		covered += max(1, m.right-m.left+1)
		if covered > maxColumns {
			r.elements.fail("merged cells overlap in row %d", row)
			return
		}
		first := m.left
		if row == m.top {
			first++
		}
		for column := max(first, 0); column <= min(m.right, len(r.row.Cells)-1); column++ {
			r.row.Cells[column] = nil
		}
	}
}
