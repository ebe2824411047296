package xlsx

import (
	"archive/zip"
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strconv"

	"github.com/honua-io/honua-gitops/internal/dataset/reader/cell"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/csvfile"
	"github.com/honua-io/honua-gitops/internal/syntax/cellrange"
	"github.com/honua-io/honua-gitops/internal/syntax/pinned"
)

// sheet is one worksheet. Rows count from 1 as in Excel, and columns from 0.
type sheet struct {
	book     *openBook
	name     string
	hidden   bool
	partName string
	part     *zip.File

	// These are set by survey.
	area                       cellrange.Range // the option range, or else the whole sheet
	hasRange                   bool
	width                      int // up to the last column with a value
	rowCount, rowsBelow        int // with values: within the area or above it, and below it
	hiddenColumns              []bool
	hiddenRows, firstHiddenRow int               // of those with values
	merged                     []cellrange.Range // sorted by top
	totals                     []cellrange.Range
	// hasPlaceholders means that the results of the formulas are not real.
	hasPlaceholders bool
	cache           rowCache
	// masked counts the values that their formats hide. hasConditionalMask means that a conditional format may hide more.
	masked, firstMaskedRow int
	hasConditionalMask     bool

	skipsHiddenRows bool
}

// table returns the sheet as package csvfile reads it.
func (s *sheet) table() csvfile.Sheet {
	table := csvfile.Sheet{
		Rows: func() csvfile.Rows { return newRows(s) }, HiddenColumns: s.hiddenColumns, Merged: s.merged, Totals: s.totals,
		AdmitNames: func(bytes int) error { return s.book.checkProduced(s.book.produced + int64(s.rowCount)*int64(bytes)) },
	}
	if s.hasRange {
		table.Range = &s.area
	}
	return table
}

// checksum returns a hash of the values, or "" if they cannot be read. The archive's own checksum would miss a changed
// text, because texts are in another part.
func (s *sheet) checksum() string {
	hash := sha256.New()
	r := newRows(s)
	for r.Scan() {
		var cells []string
		for _, cell := range r.Row().Cells {
			cells = append(cells, string(cell))
		}
		fmt.Fprintln(hash, pinned.Current.QuoteList(cells))
	}
	if r.Err() != nil {
		return ""
	}
	return string(hash.Sum(nil))
}

// survey reads the whole sheet once, because its merged ranges follow its rows. `area` is the option range.
func (s *sheet) survey(ctx context.Context, area string) (err error) {
	s.area = cellrange.All()
	s.hasRange = area != ""
	if s.hasRange {
		s.area, err = cellrange.Parse(area)
		if err != nil {
			return fmt.Errorf("range: %w", err)
		}
	}
	parser := newRowParser(s)
	e := parser.elements
	s.hiddenColumns = make([]bool, cell.MaxColumns)
	hasTables := false
	for parser.nextItem() && ctx.Err() == nil {
		switch {
		case e.is("col"):
			s.noteColumns(e)
		case e.is("row"):
			parser.readRow()
			if err := s.noteRow(parser); err != nil {
				return err
			}
		case e.is("mergeCell"):
			s.noteMerged(e)
		case e.is("tablePart"):
			hasTables = true
		case parser.hasConditions():
			s.noteConditions(e)
		}
	}
	slices.SortFunc(s.merged, func(a, b cellrange.Range) int { return cmp.Compare(a.Top, b.Top) })
	// XlsxWriter stores 0 for every formula, and leaves the calculation to Excel. Other programs ask for one too, but have results.
	s.hasPlaceholders = s.book.awaitsCalculation && !parser.hasResults
	if s.width > cell.MaxColumns {
		return fmt.Errorf("sheet %.100q has values in %d columns; the limit is %d", s.name, s.width, cell.MaxColumns)
	}
	if err := cmp.Or(ctx.Err(), e.failure()); err != nil || !hasTables || !s.book.rules.hasGrids() {
		return err
	}
	return s.readTotals()
}

// readTotals finds the totals rows of the sheet's Excel tables.
func (s *sheet) readTotals() error {
	links, err := s.book.relationshipsOf(s.partName)
	if err != nil {
		return err
	}
	for _, link := range links {
		part := s.book.parts[link.Target]
		if link.Type != "table" || part == nil {
			continue
		}
		delete(s.book.parts, link.Target) // reading one part many times would evade the limits
		var table struct {
			Cells  string `xml:"ref,attr"`
			Totals int    `xml:"totalsRowCount,attr"`
		}
		if err := decodePart(part, s.book.rules, &table); err != nil {
			return err
		}
		if cells, err := cellrange.Parse(table.Cells); err == nil && table.Totals > 0 {
			cells.Top = cells.Bottom - table.Totals + 1
			s.totals = append(s.totals, cells)
		}
	}
	return nil
}

func (s *sheet) noteColumns(e *elements) {
	var first, last int
	hidden := false
	for name, value := range e.eachAttribute {
		switch string(name) {
		case "min":
			first = integer(value)
		case "max":
			last = integer(value)
		case "hidden":
			hidden = hidden || isTrue(value)
		case "width":
			hidden = hidden || string(value) == "0"
		}
	}
	for column := max(first, 1); hidden && column <= min(last, len(s.hiddenColumns)); column++ {
		s.hiddenColumns[column-1] = true
	}
}

func (s *sheet) noteRow(parser *rowParser) error {
	row := &parser.row
	for _, c := range row.cells {
		s.book.produced += int64(len(c.text))
	}
	if err := s.book.checkProduced(s.book.produced); err != nil {
		return err
	}
	hasValues := parser.width > 0
	if s.book.rules.showsValues() { // formulas that give empty texts fill the rows of many templates
		hasValues = slices.ContainsFunc(row.cells, storedCell.hasValue)
	}
	if row.number > s.area.Bottom {
		if hasValues {
			s.rowsBelow++
		}
		return nil
	}
	if parser.masked > 0 && row.number >= s.area.Top {
		s.masked += parser.masked
		s.firstMaskedRow = cmp.Or(s.firstMaskedRow, row.number)
	}
	s.cache.add(row, &s.book.cacheRoom)
	s.width = max(s.width, parser.width)
	if len(row.cells) > 0 {
		s.rowCount++
	}
	if row.hidden && hasValues && row.number >= s.area.Top {
		s.hiddenRows++
		s.firstHiddenRow = cmp.Or(s.firstHiddenRow, row.number)
	}
	return nil
}

func (s *sheet) noteMerged(e *elements) {
	for name, value := range e.eachAttribute {
		if first, last, isRange := bytes.Cut(value, []byte(":")); isRange && string(name) == "ref" {
			var r cellrange.Range
			r.Left, r.Top = cellrange.ParseCell(first)
			r.Right, r.Bottom = cellrange.ParseCell(last)
			s.merged = append(s.merged, r)
		}
	}
}

// rowHeader has the attributes of a row.
type rowHeader struct {
	number int
	hidden bool
}

// readRowHeader reads the current tag. A row without a number follows the previous one.
func readRowHeader(e *elements, previous rowHeader) rowHeader {
	row := rowHeader{number: previous.number + 1}
	for name, value := range e.eachAttribute {
		switch string(name) {
		case "r":
			row.number = integer(value)
		case "hidden":
			row.hidden = row.hidden || isTrue(value)
		case "ht":
			row.hidden = row.hidden || string(value) == "0"
		}
	}
	if row.number <= previous.number || row.number > cellrange.MaxRows {
		e.fail("the row after row %d has an impossible number", previous.number)
	}
	return row
}

// valueType is the attribute t of a cell.
type valueType uint8

const (
	numberValue valueType = iota
	sharedValue
	textValue // in the cell itself, or the result of a formula
	booleanValue
	errorValue // such as #N/A
	isoValue   // a date, a time or a duration in ISO 8601, as Strict Open XML has them
	otherValue
)

// cellHeader has the attributes of a cell.
type cellHeader struct {
	column, style int
	kind          valueType
}

// readCellHeader reads the current tag. A cell without a reference follows the previous one.
func readCellHeader(e *elements, previous cellHeader) cellHeader {
	c := cellHeader{column: previous.column + 1}
	for name, value := range e.eachAttribute {
		switch string(name) {
		case "r":
			c.column, _ = cellrange.ParseCell(value)
		case "s":
			c.style = integer(value)
		case "t":
			c.kind = valueTypeOf(value)
		}
	}
	if c.column <= previous.column || c.column >= cellrange.MaxColumns {
		e.fail("a cell has an impossible column")
	}
	return c
}

func valueTypeOf(attribute []byte) valueType {
	switch string(attribute) {
	case "n":
		return numberValue
	case "s":
		return sharedValue
	case "str", "inlineStr":
		return textValue
	case "b":
		return booleanValue
	case "e":
		return errorValue
	case "d":
		return isoValue
	}
	return otherValue
}

// integer returns the value of some digits, or -1.
func integer(digits []byte) int {
	n, err := strconv.Atoi(string(digits))
	if err != nil {
		return -1
	}
	return n
}
