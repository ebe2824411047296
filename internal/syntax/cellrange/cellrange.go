// Package cellrange parses ranges of spreadsheet cells in A1 notation, such as B3:H200.
package cellrange

import (
	"cmp"
	"errors"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
)

// These are the limits of Excel's grid.
const (
	MaxRows    = 1 << 20
	MaxColumns = 1 << 14
)

// Range includes its last row and column. Rows count from 1 as in Excel, and columns from 0.
type Range struct{ Top, Bottom, Left, Right int }

// All returns the range of a whole sheet.
func All() Range { return Range{Top: 1, Bottom: MaxRows, Right: MaxColumns - 1} }

// HasRow reports whether the range includes a row.
func (r Range) HasRow(row int) bool { return row >= r.Top && row <= r.Bottom }

// HasColumn reports whether the range includes a column.
func (r Range) HasColumn(column int) bool { return column >= r.Left && column <= r.Right }

// ErrSyntax is the error of Parse.
var ErrSyntax = errors.New("write it like B3:H, from the first heading to the last column, or like B3:H200")

var notation = lazyregexp.New(`^\$?([A-Z]{1,3})\$?([1-9]\d{0,6})?:\$?([A-Z]{1,3})\$?([1-9]\d{0,6})?$`)

// Parse reads a range. Without the first row it begins at the top of the sheet, and without the last one it has no end.
func Parse(text string) (Range, error) {
	parts := notation().FindStringSubmatch(strings.ToUpper(text))
	if parts == nil {
		return Range{}, ErrSyntax
	}
	var r Range
	r.Left, r.Top = ParseCell([]byte(parts[1] + cmp.Or(parts[2], "1")))
	r.Right, r.Bottom = ParseCell([]byte(parts[3] + cmp.Or(parts[4], strconv.Itoa(MaxRows))))
	if r.Left > r.Right || r.Right >= MaxColumns || r.Top > r.Bottom || r.Bottom > MaxRows {
		return Range{}, ErrSyntax
	}
	return r, nil
}

// ParseCell reads a reference such as B7. The column or the row is -1 if it is missing.
func ParseCell(name []byte) (column, row int) {
	for len(name) > 0 && name[0] >= 'A' && name[0] <= 'Z' && column <= MaxColumns {
		column = 26*column + int(name[0]-'A') + 1
		name = name[1:]
	}
	row, err := strconv.Atoi(string(name))
	if err != nil {
		return column - 1, -1
	}
	return column - 1, row
}

// CellName returns a reference such as B7.
func CellName(column, row int) string {
	name := strconv.Itoa(row)
	for n := column + 1; n > 0; n = (n - 1) / 26 {
		name = string(rune('A'+(n-1)%26)) + name
	}
	return name
}
