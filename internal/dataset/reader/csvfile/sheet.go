package csvfile

import (
	"context"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/syntax/cellrange"
	"github.com/honua-io/honua-gitops/internal/syntax/charset"
)

// CellType is what a file states about a value, as a set of bits. It wins over the type that the value looks like.
type CellType uint16

// UntypedCell is every cell of a CSV file. Dates and booleans need no type, because their text leaves no doubt.
const UntypedCell CellType = 0

// The bits of a CellType. Those after NumberCell exist from dialects.ShownValues on.
const (
	TextCell   CellType = 1 << iota
	NumberCell          // with a decimal point, and without separators of thousands
	// CodeCell is a TextCell that shows a number with leading zeros or separators, as a postcode does.
	CodeCell
	// DecimalCell is a NumberCell whose format shows fractions, even if this value has none.
	DecimalCell
	// ReversedCell is a NumberCell whose format shows the hemisphere of the other sign, as 99 W does.
	ReversedCell
	// DayCell is a date whose format shows no time, even if this value has one.
	DayCell
	// ErrorCell is an error such as #SPILL!, or a day that does not exist.
	ErrorCell
	// FormulaCell has the result of a formula.
	FormulaCell
	// SumCell is a FormulaCell that adds up the cells above it.
	SumCell
	// UncalculatedCell is a formula whose result is not known. Its text is Uncalculated.
	UncalculatedCell
)

// Uncalculated is the text of an UncalculatedCell. Detection takes it for a missing value.
const Uncalculated = "?"

// Has reports whether one of some bits is set.
func (c CellType) Has(bits CellType) bool { return c&bits != 0 }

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
	// Rows starts again from the first row.
	Rows func() Rows
	// HiddenColumns says by position which columns are hidden. It may be shorter than a row.
	HiddenColumns []bool
	// SkippedRows counts the hidden rows that Rows leaves out.
	SkippedRows int
	// Merged has the merged cells, sorted by their top. Only the first cell of each has a value.
	Merged []cellrange.Range
	// Totals has the totals rows that the workbook declares.
	Totals []cellrange.Range
	// Range is where the user says that the table is, or nil. Rows has no values beside or below it.
	Range *cellrange.Range
	// AdmitNames is told how many bytes the names of the columns add to each feature, and fails if that is too much.
	AdmitNames func(bytes int) error
}

// ReadSheet reads the table in a sheet.
func ReadSheet(ctx context.Context, in reader.Input, out reader.Sink, sheet Sheet) error {
	return newSheetTable(in, out, sheet).read(ctx)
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

// isGrid reports whether the rules for sheets apply. Earlier dialects read a sheet as they would its CSV export.
func (t *table) isGrid() bool { return t.sheet != nil && t.in.Dialect >= dialects.SheetGrids }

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
