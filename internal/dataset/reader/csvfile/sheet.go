package csvfile

import (
	"context"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/syntax/charset"
)

// CellType is the type that a file states for a value. It wins over the type that the value looks like.
type CellType uint8

// The types of cells. Dates and booleans need none, because their text leaves no doubt.
const (
	UntypedCell CellType = iota // as every cell of a CSV file is
	TextCell
	NumberCell // with a decimal point, and without separators of thousands
)

// Row is a row with at least one value.
type Row struct {
	Cells [][]byte
	// Types has the type of each cell, or is nil.
	Types []CellType
	// Line is the line on which the row begins, or its number in a sheet.
	Line int
}

func (r Row) typeOf(column int) CellType {
	if column >= len(r.Types) {
		return UntypedCell
	}
	return r.Types[column]
}

// Rows iterates over the rows of a table, in the manner of bufio.Scanner.
type Rows interface {
	Scan() bool
	// Row is valid until the next call of Scan.
	Row() Row
	Err() error
}

// Sheet is a table that has cells of its own, and so no encoding and no delimiter.
type Sheet struct {
	Name string
	// Rows starts again from the first row.
	Rows func() Rows
	// HiddenColumns says by position which columns are hidden. It may be shorter than a row.
	HiddenColumns []bool
}

// ReadSheet reads a sheet by the rules of a CSV file.
func ReadSheet(ctx context.Context, in reader.Input, out reader.Sink, sheet Sheet) error {
	t := newSheetTable(in, out, sheet)
	if in.Table == "" {
		t.detected["table"] = sheet.Name
	}
	return t.read(ctx)
}

// NamesGeometry reports whether a sheet has a header with coordinates or geometries.
func NamesGeometry(in reader.Input, sheet Sheet) bool {
	t := newSheetTable(in, nil, sheet)
	t.header, _ = t.headerWith(',') // ReadSheet reports the error
	return t.locates || len(t.geometryColumns()) > 0 || len(t.pairColumns()) > 0
}

func newSheetTable(in reader.Input, out reader.Sink, sheet Sheet) *table {
	in.Delimiter = "," // among commas, the rules for numbers in text are the most careful
	t := newTable(in, out)
	t.sheet = &sheet
	return t
}

// rows returns the rows of the table. A sheet ignores the delimiter.
func (t *table) rows(delimiter byte) Rows {
	if t.sheet != nil {
		return t.sheet.Rows()
	}
	return newScanner(charset.NewReader(t.in.Stream(), t.encoding), delimiter, t.bufferSize())
}

func (t *table) isHidden(column int) bool {
	return t.sheet != nil && column < len(t.sheet.HiddenColumns) && t.sheet.HiddenColumns[column]
}
