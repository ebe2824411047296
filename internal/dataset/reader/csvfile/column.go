package csvfile

import (
	"bytes"
	"fmt"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/cell"
)

// column is a column of the file, and what its values rule out.
type column struct {
	index int
	name  string
	key   []byte
	kind  string // listed by the layer, or else set by decide
	mark  byte   // the decimal mark

	declared  string // the type in the .csvt, or empty
	fractions fractions

	hasText                          bool // a cell states that it is text
	showsFractions                   bool // the format of a cell does
	uncalculated                     bool // a formula has no result
	filled, hasInteger               bool
	notBoolean, notDate, notDateTime bool
	point, comma                     numberStats
	ambiguousLine                    int // the first line with a value like 1,234, which each mark reads differently
}

// numberStats sums up the values of a column as numbers with one decimal mark.
type numberStats struct {
	forms       cell.Form // of all values
	groupedLine int       // the first line with separated thousands
	failedLine  int       // the first line without a number
	codeLine    int       // the first line with a value that has cell.Code
	// groupsDecimals says that a value like 1,234.5 proves what separates the thousands.
	groupsDecimals bool
}

func (r *numberStats) add(form cell.Form, line int) {
	if r.failedLine == 0 && form == 0 {
		r.failedLine = line
	}
	if r.groupedLine == 0 && form&cell.Grouped != 0 {
		r.groupedLine = line
	}
	if r.codeLine == 0 && form&cell.Code != 0 {
		r.codeLine = line
	}
	r.groupsDecimals = r.groupsDecimals || form&(cell.Grouped|cell.Decimal) == cell.Grouped|cell.Decimal
	r.forms |= form
}

func (r *numberStats) fits() bool { return r.failedLine == 0 }

// observe looks at one value.
func (c *column) observe(text []byte, stated CellType, line int) {
	text = bytes.TrimSpace(text)
	if cell.IsMissing(text) {
		return
	}
	c.filled = true
	c.hasText = c.hasText || stated.Has(TextCell)
	c.showsFractions = c.showsFractions || stated.Has(DecimalCell)
	if c.point.fits() || c.comma.fits() {
		var scratch [40]byte
		_, withPoint := cell.AppendNumber(scratch[:0], text, '.')
		withComma := withPoint
		switch {
		case withPoint == cell.Valid|cell.Whole:
			c.hasInteger = true
		case stated.Has(NumberCell): // 1.234 is never a thousand
			withComma = 0
		default:
			_, withComma = cell.AppendNumber(scratch[:0], text, ',')
		}
		c.point.add(withPoint, line)
		c.comma.add(withComma, line)
		if (withPoint|withComma)&cell.Decimal != 0 {
			c.fractions.add(text)
		}
		if c.ambiguousLine == 0 && withPoint != 0 && withComma != 0 && withPoint != withComma {
			c.ambiguousLine = line
		}
	}
	if c.kind != "" {
		return
	}
	c.notBoolean = c.notBoolean || (!bytes.EqualFold(text, []byte("true")) && !bytes.EqualFold(text, []byte("false")))
	if !c.notDateTime {
		const dateLength = len("2030-12-31") // 20301231 is more often a number
		_, ok := cell.DateTime(text)
		c.notDateTime = !ok || len(text) < dateLength
		c.notDate = c.notDate || len(text) != dateLength
	}
}

// decide sets the type and the decimal mark. fileMark is that of the file, or 0 if it does not show. What may be no number stays
// text, which loses nothing: "101,102" can be two bus routes.
func (c *column) decide(fileMark, delimiter byte, strict bool, warn func(reader.Warning)) error {
	chosen := c.point
	c.mark = '.'
	fileSaysComma := c.point.fits() && c.comma.fits() && fileMark == ','
	commaFitsBetter := !c.point.fits() && (c.comma.fits() || c.comma.failedLine > c.point.failedLine)
	if fileSaysComma || commaFitsBetter {
		chosen = c.comma
		c.mark = ','
	}
	// An ambiguous value has thousands only if the file agrees: one 1,5 that somebody typed must not turn 1.234 into 1234. Among
	// semicolons, points in other columns prove little, because coordinates are often pasted in.
	agreesOnComma := c.mark == ',' && fileMark == ','
	agreesOnPoint := c.mark == '.' && fileMark != ',' && (delimiter == ',' || !c.comma.fits())
	agrees := agreesOnComma || agreesOnPoint
	ambiguous := c.ambiguousLine > 0 && chosen.fits() && chosen.groupedLine > 0 && !agrees
	switch {
	case c.kind == "number" && ambiguous && strict:
		return c.misfit(c.ambiguousLine)
	case c.kind == "number" && ambiguous:
		return fmt.Errorf("line %d: the separator in column %q can stand before thousands or decimals; write all its numbers with a decimal point, or list it as integer or string",
			c.ambiguousLine, c.name)
	case c.kind != "":
	case !c.filled, c.hasText:
		c.kind = "string"
	case !c.notBoolean:
		c.kind = "boolean"
	case !c.notDateTime && !c.notDate:
		c.kind = "date"
	case !c.notDateTime:
		c.kind = "datetime"
	case !chosen.fits(), chosen.forms&cell.Code != 0:
		c.kind = "string"
	case ambiguous, chosen.groupedLine > 0 && chosen.forms&cell.Decimal == 0, c.mark == ',' && fileMark != ',' && delimiter == ',':
		c.kind = "string"
		warn(textWarning(max(chosen.groupedLine, c.point.failedLine), c.name, strict))
	case chosen.forms&cell.Decimal != 0, c.showsFractions:
		c.kind = "number"
	default:
		c.kind = "integer"
	}
	return nil
}

// provenMark returns the only decimal mark that fits the column, or 0.
func (c *column) provenMark() byte {
	switch {
	case c.point.fits() == c.comma.fits():
		return 0
	case c.point.fits():
		return '.'
	}
	return ','
}
