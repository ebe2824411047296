package csvfile

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/cell"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/locate"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
)

// maxSubheaders limits the rows of units, tags or types below a header.
const maxSubheaders = 3

// annotation matches what stands below the name of a column: an HXL tag, a unit, or a type.
var annotation = lazyregexp.New(`(?i)^(#[a-z].*|\[[^\d\]][^\]]*\]|\([^\d)][^)]*\)|(decimal[ _]?|dezimal)?(deg|grad|°).{0,20}|dd|[kc]?m|ft|feet|met(er|re)s?|` +
	`wgs ?84|epsg:\d+|lat(itude)?|lon(g|gitude)?|number|numeric|decimal|float|double|real|wkt|geometry)$`)

// skipSubheaders leaves out the rows between the header and the data. Each would be a feature without a geometry, and make
// strings of all numeric columns.
func (t *table) skipSubheaders() {
	var rows [][][]byte
	var lines []int
	for s := t.rows(t.delimiter); len(rows) < sampleRows && s.Scan(); { // the survey reports errors
		r := s.Row()
		if r.Line <= t.line {
			continue
		}
		row := make([][]byte, len(t.names))
		for i, text := range r.Cells[:min(len(r.Cells), len(row))] {
			row[i] = bytes.Clone(bytes.TrimSpace(text[:min(len(text), 100)]))
		}
		rows = append(rows, row)
		lines = append(lines, r.Line)
	}
	for i := 0; i < min(len(rows), maxSubheaders) && t.isSubheader(rows[i], rows[i+1:]); i++ {
		t.headerEnd = lines[i]
		for column, text := range rows[i] {
			t.units[column] += " " + string(text)
		}
		t.out.Warn(reader.Warning{
			Code:    "subheader",
			Message: fmt.Sprintf("line %d is left out, because it has units or tags, and is no feature", lines[i]),
		})
	}
}

// isSubheader tells a row that describes the columns from a feature without a position.
func (t *table) isSubheader(row [][]byte, below [][][]byte) bool {
	if t.in.Dialect >= dialects.LooseValues && len(bytes.Trim(bytes.Join(row, nil), "-–—=")) == 0 { // a rule, or no units
		return true
	}
	positions := []int{t.at.x, t.at.y}
	if t.at.wkt >= 0 {
		positions = []int{t.at.wkt}
	}
	isUnit := func(i int) bool {
		isHemisphere := t.in.Dialect >= dialects.StatedHemispheres && slices.Contains(positions, i) && locate.IsHemisphere(string(row[i]))
		return isHemisphere || annotation().Match(row[i])
	}
	if !slices.ContainsFunc(positions, func(i int) bool { return !isUnit(i) }) {
		return true
	}
	filled := false
	for i, text := range row {
		switch {
		case cell.IsMissing(text):
			continue
		case isNumber(text), locate.IsGeometry(text), slices.Contains(positions, i) && bytes.ContainsAny(text, "0123456789"):
			return false
		case !isUnit(i) && !hasOnlyNumbers(below, i):
			return false
		}
		filled = true
	}
	return filled
}

func hasOnlyNumbers(rows [][][]byte, column int) bool {
	found := false
	for _, row := range rows {
		if text := row[column]; isNumber(text) {
			found = true
		} else if !cell.IsMissing(text) {
			return false
		}
	}
	return found
}

// isNumber reports whether a text is a number with either decimal mark.
func isNumber(text []byte) bool {
	_, form := cell.AppendNumber(nil, bytes.ReplaceAll(bytes.TrimSpace(text), []byte{','}, []byte{'.'}), '.')
	return form != 0
}
