package xlsx

import (
	"bytes"
	"cmp"
	"strconv"

	"github.com/honua-io/honua-gitops/internal/dataset/reader/csvfile"
)

// storedRow is a row as its sheet stores it, before merged ranges apply.
type storedRow struct {
	rowHeader
	cells []storedCell // those with a text
	// uncalculated is the first column, from 1, with a formula that has no stored result. It is 0 if there is none.
	uncalculated int
}

type storedCell struct {
	column int
	kind   csvfile.CellType
	text   []byte
}

// storedRows iterates over the rows of a sheet. A row is valid until the next call.
type storedRows interface {
	// next returns nil at the end, and after a failure.
	next() *storedRow
	failure() error
}

// rowParser implements storedRows for the XML of a sheet.
type rowParser struct {
	*elements
	book *openBook
	row  storedRow
	// width reaches to the current row's last cell with a value or a formula.
	width int
	text  []byte // of the current row's cells, except for shared strings
}

func newRowParser(s *sheet) *rowParser {
	return &rowParser{elements: newElements(s.part), book: s.book}
}

func (r *rowParser) next() *storedRow {
	for r.within(0) {
		if r.is("row") {
			r.readRow()
			return &r.row
		}
	}
	return nil
}

// readRow reads the current element to its end.
func (r *rowParser) readRow() {
	r.row = storedRow{rowHeader: readRowHeader(r.elements, r.row.rowHeader), cells: r.row.cells[:0]}
	r.width = 0
	r.text = r.text[:0]
	c := cellHeader{column: -1}
	for depth := r.depth; r.within(depth); {
		if !r.is("c") {
			continue
		}
		c = readCellHeader(r.elements, c)
		if text, kind := r.readValue(c); len(text) > 0 {
			r.row.cells = append(r.row.cells, storedCell{column: c.column, kind: kind, text: text})
		}
	}
}

// readValue reads the current cell to its end. For a formula it returns the result that the workbook has stored.
func (r *rowParser) readValue(c cellHeader) ([]byte, csvfile.CellType) {
	e := r.elements
	begin := len(r.text)
	var hasFormula, hasValue bool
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
		default:
			continue
		}
		r.width = c.column + 1
	}
	if hasFormula && !hasValue {
		r.row.uncalculated = cmp.Or(r.row.uncalculated, c.column+1)
	}
	if !hasValue {
		return nil, csvfile.UntypedCell
	}
	return r.convert(c, begin)
}

// convert returns the text and the type of the cell whose stored value is r.text[begin:].
func (r *rowParser) convert(c cellHeader, begin int) ([]byte, csvfile.CellType) {
	book := r.book
	stored := r.text[begin:]
	kind := csvfile.UntypedCell
	switch c.kind {
	case sharedValue:
		text, found := book.strings.at(integer(bytes.TrimSpace(stored)))
		if !found {
			r.fail("row %d refers to a text that is missing", r.row.number)
		}
		return text, csvfile.TextCell
	case textValue:
		kind = csvfile.TextCell
	case booleanValue:
		r.text = strconv.AppendBool(r.text[:begin], isTrue(stored))
	case numberValue:
		number, err := strconv.ParseFloat(string(bytes.TrimSpace(stored)), 64)
		if err != nil {
			r.fail("row %d has a number that cannot be read", r.row.number)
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
