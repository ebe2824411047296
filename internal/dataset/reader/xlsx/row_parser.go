package xlsx

import (
	"bytes"
	"strconv"

	"github.com/honua-io/honua-gitops/internal/dataset/reader/csvfile"
	"github.com/honua-io/honua-gitops/internal/syntax/cellrange"
	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
)

// storedRow is a row as its sheet stores it, before merged ranges apply.
type storedRow struct {
	rowHeader
	cells []storedCell // those with a text
	// uncalculated is the first column, from 1, with a formula that has no stored result. It is 0 if there is none,
	// and from dialects.ShownValues on, where the cell says so.
	uncalculated int
}

type storedCell struct {
	column int
	kind   csvfile.CellType
	text   []byte
}

func (c storedCell) hasValue() bool { return isFilled(c.text) && !c.kind.Has(csvfile.UncalculatedCell) }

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
	area cellrange.Range
	row  storedRow
	// width reaches to the current row's last cell with a value or a formula.
	width int
	text  []byte // of the current row's cells, except for shared strings
	// masked counts the values of the current row that their formats hide.
	masked int
	// formula is that of the current cell.
	formula []byte
	// hasResults means that a formula so far has another result than 0.
	hasResults bool
}

func newRowParser(s *sheet) *rowParser {
	return &rowParser{elements: newElements(s.part, s.book.rules), book: s.book, area: s.area}
}

// nextItem moves to the next element outside the rows. It skips the sections that say nothing about values.
func (r *rowParser) nextItem() bool {
	const sectionDepth = 2
	for r.within(0) {
		isKnown := r.is("sheetData") || r.is("cols") || r.is("mergeCells") || r.is("tableParts") || r.hasConditions()
		if r.depth != sectionDepth || isKnown || !r.rules.showsValues() {
			return true
		}
		r.skip()
	}
	return false
}

// hasConditions reports whether the current element may have conditional formats that count.
func (r *rowParser) hasConditions() bool {
	return r.rules.showsValues() && (r.is("conditionalFormatting") || r.is("extLst"))
}

func (r *rowParser) next() *storedRow {
	for r.nextItem() {
		switch {
		case r.hasConditions():
			r.skip()
		case r.is("row"):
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
	r.masked = 0
	r.text = r.text[:0]
	c := cellHeader{column: -1}
	for depth := r.depth; r.child(depth); {
		if !r.is("c") {
			continue
		}
		c = readCellHeader(r.elements, c)
		read := (*rowParser).readValue
		if !r.rules.showsValues() {
			read = (*rowParser).readStoredValue
		}
		if text, kind := read(r, c); len(text) > 0 && r.area.HasColumn(c.column) {
			r.row.cells = append(r.row.cells, storedCell{column: c.column, kind: kind, text: text})
			r.width = c.column + 1
		}
	}
}

// readValue reads the current cell to its end. For a formula it returns the result that the workbook has stored.
func (r *rowParser) readValue(c cellHeader) ([]byte, csvfile.CellType) {
	e := r.elements
	begin := len(r.text)
	var formula csvfile.CellType
	var hasValue, hasInline bool
	for depth := e.depth; e.child(depth); {
		switch {
		case e.is("f"):
			r.formula = e.appendText(r.formula[:0])
			formula = csvfile.FormulaCell
			if isSumAbove(r.formula, c.column, r.row.number) {
				formula |= csvfile.SumCell
			}
		case e.is("is"): // it wins over a v, which some programs write too
			c.kind = textValue
			r.text = appendRichText(r.text[:begin], e)
			hasValue = true
			hasInline = true
		case e.is("v") && !hasInline:
			r.text = e.appendText(r.text[:begin])
			hasValue = len(r.text) > begin || c.kind == textValue // a formula may give an empty text
		}
	}
	stored := r.text[begin:]
	switch {
	case !hasValue && formula != 0:
		r.text = append(r.text, csvfile.Uncalculated...)
		return r.text[begin:], formula | csvfile.UncalculatedCell
	case !hasValue:
		return nil, csvfile.UntypedCell
	case formula != 0 && len(stored) > 0 && string(stored) != "0":
		r.hasResults = true
	}
	if c.kind == textValue && !hasInline {
		r.text = finishText(r.text, begin, e)
	}
	hiding := r.maskOfCell(c, r.text[begin:])
	text, kind := r.convert(c, begin)
	if hiding != nil {
		text, kind = r.applyMask(hiding, c.column, text)
	}
	return text, kind | formula
}

var sumOfRange = lazyregexp.New(`^(?:SUM\(|SUBTOTAL\(\d+, ?)([A-Z$\d]+:[A-Z$\d]+)\)$`)

// isSumAbove reports whether the formula of a cell adds up cells above it.
func isSumAbove(formula []byte, column, row int) bool {
	if !bytes.HasPrefix(formula, []byte("SU")) {
		return false
	}
	parts := sumOfRange().FindSubmatch(formula)
	if parts == nil {
		return false
	}
	summed, err := cellrange.Parse(string(parts[1]))
	return err == nil && summed.Left == column && summed.Right == column && summed.Bottom < row
}

// convert returns the text and the type of the cell whose stored value is r.text[begin:].
func (r *rowParser) convert(c cellHeader, begin int) ([]byte, csvfile.CellType) {
	book := r.book
	stored := r.text[begin:]
	kind := csvfile.UntypedCell
	format := book.formatOf(c.style)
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
		if r.rules.showsValues() {
			r.text, kind = format.appendShown(r.text[:begin], number, book.from1904)
		} else {
			r.text, kind = format.appendStored(r.text[:begin], number, book.from1904)
		}
	case isoValue:
		r.text = finishText(r.text, begin, r.elements)
		if r.rules.showsValues() {
			r.text, kind = format.appendISO(r.text[:begin], string(r.text[begin:]), book.from1904)
		}
	case errorValue, otherValue:
		r.text = finishText(r.text, begin, r.elements)
		if c.kind == errorValue && r.rules.showsValues() {
			kind = csvfile.ErrorCell
		}
	}
	return r.text[begin:], kind
}
