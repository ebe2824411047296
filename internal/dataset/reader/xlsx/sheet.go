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
	"github.com/honua-io/honua-gitops/internal/syntax/pinned"
)

// These are Excel's own limits.
const (
	maxRows    = 1 << 20
	maxColumns = 1 << 14
)

// sheet is one worksheet. Rows count from 1 as in Excel, and columns from 0.
type sheet struct {
	book   *openBook
	name   string
	hidden bool
	part   *zip.File

	// These are set by survey.
	width                      int // up to the last column with a value
	hiddenColumns              []bool
	hiddenRows, firstHiddenRow int         // of those with values
	merged                     []cellRange // sorted by top
	cache                      rowCache

	skipsHiddenRows bool
}

// cellRange includes its last row and column.
type cellRange struct{ top, bottom, left, right int }

// table returns the sheet as package csvfile reads it.
func (s *sheet) table() csvfile.Sheet {
	return csvfile.Sheet{Name: s.name, HiddenColumns: s.hiddenColumns, Rows: func() csvfile.Rows { return newRows(s) }}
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

// survey reads the whole sheet once, because its merged ranges follow its rows.
func (s *sheet) survey(ctx context.Context) error {
	parser := newRowParser(s)
	e := parser.elements
	s.hiddenColumns = make([]bool, cell.MaxColumns)
	for e.within(0) && ctx.Err() == nil {
		switch {
		case e.is("col"):
			s.noteColumns(e)
		case e.is("row"):
			parser.readRow()
			s.noteRow(&parser.row, parser.width)
		case e.is("mergeCell"):
			s.noteMerged(e)
		}
	}
	slices.SortFunc(s.merged, func(a, b cellRange) int { return cmp.Compare(a.top, b.top) })
	if s.width > cell.MaxColumns {
		return fmt.Errorf("sheet %.100q has values in %d columns; the limit is %d", s.name, s.width, cell.MaxColumns)
	}
	return cmp.Or(ctx.Err(), e.failure())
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

func (s *sheet) noteRow(row *storedRow, width int) {
	s.cache.add(row, &s.book.cacheRoom)
	s.width = max(s.width, width)
	if row.hidden && width > 0 {
		s.hiddenRows++
		s.firstHiddenRow = cmp.Or(s.firstHiddenRow, row.number)
	}
}

func (s *sheet) noteMerged(e *elements) {
	for name, value := range e.eachAttribute {
		if first, last, isRange := bytes.Cut(value, []byte(":")); isRange && string(name) == "ref" {
			var r cellRange
			r.left, r.top = parseReference(first)
			r.right, r.bottom = parseReference(last)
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
	if row.number <= previous.number || row.number > maxRows {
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
	otherValue // an error such as #N/A, or a date in ISO 8601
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
			c.column, _ = parseReference(value)
		case "s":
			c.style = integer(value)
		case "t":
			c.kind = valueTypeOf(value)
		}
	}
	if c.column <= previous.column || c.column >= maxColumns {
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
	}
	return otherValue
}

// parseReference reads a name such as B7. The column or the row is -1 if it is missing.
func parseReference(name []byte) (column, row int) {
	for len(name) > 0 && name[0] >= 'A' && name[0] <= 'Z' && column <= maxColumns {
		column = 26*column + int(name[0]-'A') + 1
		name = name[1:]
	}
	return column - 1, integer(name)
}

// integer returns the value of some digits, or -1.
func integer(digits []byte) int {
	n, err := strconv.Atoi(string(digits))
	if err != nil {
		return -1
	}
	return n
}
