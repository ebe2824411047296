package csvfile

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/cell"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/locate"
	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
)

// sampleRows is the number of rows in which the header is looked for, and the number after it that show which columns have
// geometries.
const sampleRows = 100

// header is the row with the names of the columns.
type header struct {
	delimiter byte
	line      int
	above     int // the number of rows before it
	names     []string
	cellCount int  // with the blank cells after the names
	padded    bool // blanks follow the delimiters, and are no part of the values
	locates   bool // it names columns with coordinates or geometries
	hasValues bool // it has numbers or geometries, so it may be no header at all
	comment   bool // it begins like a comment or a tag; set from dialects.StrictImport on

	// These are set for a grid.
	types  []CellType
	merged []heading
}

// precedes reports whether a row below the header shows that the data have begun.
func (h header) precedes(next header) bool {
	sameForm := len(next.names) == len(h.names) && !h.comment
	return h.locates && (next.hasValues || sameForm)
}

// better reports whether a row is more likely the header than another.
func (h header) better(other header) bool {
	if h.locates != other.locates {
		return h.locates
	}
	if h.comment != other.comment && h.locates {
		return other.comment
	}
	return len(h.names) > len(other.names)
}

// findHeader sets the header, and with it the delimiter.
func (t *table) findHeader() error {
	var failure error
	for _, delimiter := range []byte(cmp.Or(t.in.Delimiter, ",;\t|")) {
		h, err := t.headerWith(delimiter)
		failure = cmp.Or(failure, err)
		if h.better(t.header) {
			t.header = h
		}
	}
	if t.line == 0 {
		return cmp.Or(failure, errors.New("it is empty"))
	}
	if t.above > 0 && (t.sheet == nil || t.sheet.Range == nil) {
		t.out.Warn(reader.Warning{
			Code:    "preamble",
			Message: fmt.Sprintf("the names of the columns are in line %d; what stands above it is left out", t.line),
		})
	}
	if t.in.Delimiter == "" {
		t.detected["delimiter"] = string(t.delimiter)
	}
	return nil
}

// headerWith returns the best row before the data. Titles and notes above a table have fewer cells, and name no coordinates.
func (t *table) headerWith(delimiter byte) (best header, err error) {
	if t.isGrid() {
		return t.gridHeader()
	}
	s := t.rows(delimiter)
	for above := 0; above < sampleRows && s.Scan(); above++ {
		h := t.candidate(s.Row(), delimiter, above)
		if best.precedes(h) {
			break
		}
		h.locates = t.namesGeometry(h.names)
		if h.better(best) && (h.locates || !h.hasValues || best.line == 0) {
			best = h
		}
	}
	return best, s.Err()
}

// candidate returns the header that a row would be, except for locates.
func (t *table) candidate(r Row, delimiter byte, above int) header {
	cells := r.Cells[:width(r.Cells)]
	h := header{delimiter: delimiter, line: r.Line, above: above, cellCount: len(r.Cells), padded: len(cells) > 1 && t.sheet == nil}
	for i, text := range cells {
		text = text[:min(len(text), maxNameBytes)]
		h.hasValues = h.hasValues || isNumber(text) || locate.IsGeometry(text)
		h.padded = h.padded && (i == 0 || bytes.HasPrefix(text, []byte{' '}))
		h.names = append(h.names, nameOf(text))
	}
	if t.in.StrictImport() {
		h.hasValues = h.hasValues || h.hasCoordinates()
		h.comment = strings.HasPrefix(h.names[0], "#") || strings.HasPrefix(h.names[0], "//")
	}
	return h
}

// maxNameBytes is more than any valid name has.
const maxNameBytes = 1024

func nameOf(text []byte) string { return cell.Name(string(text[:min(len(text), maxNameBytes)])) }

func (t *table) namesGeometry(names []string) bool {
	switch {
	case t.in.WKT != "":
		return t.find(names, t.in.WKT) >= 0
	case t.in.X != "":
		pair, _ := t.statedPair(names)
		return pair >= 0 || (t.find(names, t.in.X) >= 0 && t.find(names, t.in.Y) >= 0)
	}
	return len(t.axisColumns(names)) > 0 || slices.ContainsFunc(names, locate.IsGeometryName)
}

var twoCoordinates = lazyregexp.New(`\d[.,]\d+[°NSEW ]*[,;|\s]+[-NSEW]?\d+[.,]\d|\d°\s*\d`)

// hasCoordinates reports whether a row has coordinates that are no cells of their own: they are in one column, or the
// delimiter is wrong.
func (h *header) hasCoordinates() bool {
	return twoCoordinates().MatchString(strings.Join(h.names, ","))
}

// isRepeated reports whether a row is the header again, as in files that were joined.
func (h *header) isRepeated(cells [][]byte) bool {
	last := len(h.names) - 1
	return len(cells) > last && string(bytes.TrimSpace(cells[last])) == h.names[last] &&
		slices.EqualFunc(cells[:last], h.names[:last], func(text []byte, name string) bool { return cell.Name(string(text)) == name })
}

// describe names the columns for a message, unless they may be values of a feature.
func (t *table) describe() string {
	h := &t.header
	switch {
	case h.hasValues, h.hasCoordinates():
		return "the first row must have the names of the columns"
	case t.isGrid():
		return "its columns are " + cell.List(h.names) + "; if its table is elsewhere, set range (--range)"
	case t.sheet != nil:
	case len(h.names) == 1:
		return fmt.Sprintf("with the delimiter %q it has only one column: set delimiter (--delimiter)", string(h.delimiter))
	case h.above > 0 && !h.locates && len(t.axisColumns(h.names)) == 0:
		return fmt.Sprintf("check that this line has the names of the columns, and that the delimiter (--delimiter) is %q", string(h.delimiter))
	}
	return "its columns are " + cell.List(h.names)
}
