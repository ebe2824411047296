package csvfile

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/honua-io/honua-gitops/internal/dataset/reader/cell"
	"github.com/honua-io/honua-gitops/internal/syntax/cellrange"
)

// This file finds the header of a sheet, which may span several rows.

// heading is a merged cell with a text.
type heading struct {
	cellrange.Range

	text string
}

func (h heading) isWide() bool { return h.Left < h.Right }

// headings follows the merged cells down a sheet.
type headings struct {
	below []cellrange.Range
	// near has those that reach the current row or the one before it.
	near []heading
	line int
}

func (m *headings) advance(r Row) {
	m.near = slices.DeleteFunc(m.near, func(h heading) bool { return h.Bottom < m.line })
	m.line = r.Line
	for ; len(m.below) > 0 && m.below[0].Top <= r.Line; m.below = m.below[1:] {
		merged := m.below[0]
		if merged.Top != r.Line || merged.Left < 0 || merged.Left >= len(r.Cells) {
			continue
		}
		if text := nameOf(r.Cells[merged.Left]); text != "" {
			m.near = append(m.near, heading{merged, text})
		}
	}
}

// gridHeader is headerWith for a sheet. With a range, the header begins in its first row.
func (t *table) gridHeader() (best header, err error) {
	merged := headings{below: t.sheet.Merged}
	top := cmp.Or(t.sheet.Range, &cellrange.Range{}).Top
	var previous header
	tried := 0
	s := t.sheet.Rows()
	for above := 0; tried < sampleRows && s.Scan(); above++ {
		r := s.Row()
		merged.advance(r)
		if r.Line < top {
			continue
		}
		tried++
		h := t.candidate(r, ',', above)
		h.types = slices.Clone(r.Types)
		h.merged = slices.Clone(merged.near)
		continues := h.inheritHeadings()
		h.locates = t.namesGeometry(h.names)
		// A label that is merged down the side of a table continues the header too, but names no coordinates.
		isLowerRow := continues && (h.locates || (!previous.locates && !h.hasValues && h.hasGroups()))
		if isLowerRow {
			h.join(previous)
		}
		switch {
		case best.line == 0, isLowerRow && best.line == previous.line:
			best = h
		case t.sheet.Range != nil, best.precedes(h):
			return best, s.Err()
		case h.better(best) && (h.locates || !h.hasValues):
			best = h
		}
		previous = h
	}
	return best, s.Err()
}

// inheritHeadings adds the headings that are merged down into the row, and reports whether there are any.
func (h *header) inheritHeadings() (found bool) {
	for _, m := range h.merged {
		if m.Top < h.line && m.Bottom >= h.line {
			h.widen(m.Left + 1)
			h.names[m.Left] = m.text
			found = true
		}
	}
	return found
}

// widen adds columns without names, up to a number of columns.
func (h *header) widen(columns int) {
	h.names = append(h.names, make([]string, max(0, columns-len(h.names)))...)
}

// groupOf returns the heading that spans a column and others, directly above the row, or "".
func (h *header) groupOf(column int) string {
	for _, m := range h.merged {
		if m.isWide() && m.Bottom < h.line && m.HasColumn(column) {
			return m.text
		}
	}
	return ""
}

func (h *header) hasGroups() bool {
	return slices.ContainsFunc(h.merged, func(m heading) bool { return m.isWide() && m.Bottom < h.line })
}

// join completes the lower row of a header with the upper one. If that already names the coordinates, the lower row names only
// the columns of its groups; below any other heading it has a unit.
func (h *header) join(upper header) {
	h.widen(len(upper.names))
	for i, name := range upper.names {
		isUnit := upper.locates && h.groupOf(i) == ""
		if name != "" && (h.names[i] == "" || isUnit) {
			h.names[i] = name
		}
	}
}

// frame settles which columns the table has, once its header is known.
func (t *table) frame() error {
	t.qualifyRepeatedNames()
	hasWideHeading := slices.ContainsFunc(t.merged, heading.isWide)
	if t.sheet.Range != nil || hasWideHeading || slices.Contains(t.names, "") {
		filled, rows, err := t.countValues()
		if err != nil {
			return err
		}
		t.nameCoveredColumns(filled)
		if t.sheet.Range != nil {
			t.widen(len(filled))
		} else {
			t.findMargins(filled, rows)
		}
	}
	for i, kind := range t.types[:min(len(t.types), len(t.names))] {
		if kind.Has(UncalculatedCell) {
			return uncalculatedError(i, t.line)
		}
	}
	return nil
}

// countValues counts the values below the header in each column, and the rows.
func (t *table) countValues() (filled []int, rows int, err error) {
	filled = make([]int, t.cellCount)
	s := t.sheet.Rows()
	for s.Scan() {
		r := s.Row()
		if r.Line <= t.line {
			continue
		}
		rows++
		for i := range filled {
			if r.hasValue(i) {
				filled[i]++
			}
		}
	}
	return filled, rows, s.Err()
}

// qualifyRepeatedNames tells "Latitude" below "Start" from "Latitude" below "End".
func (t *table) qualifyRepeatedNames() {
	counts := map[string]int{}
	for _, name := range t.names {
		counts[name]++
	}
	for i, name := range t.names {
		if group := t.groupOf(i); group != "" && name != "" && counts[name] > 1 {
			t.names[i] = group + " " + name
		}
	}
}

// nameCoveredColumns names the further columns below a heading that is merged across several, if they have values.
func (t *table) nameCoveredColumns(filled []int) {
	for _, m := range t.merged {
		for i := m.Left + 1; m.HasRow(t.line) && i <= min(m.Right, len(filled)-1); i++ {
			if filled[i] > 0 {
				t.widen(i + 1)
				t.names[i] = m.text + "_" + strconv.Itoa(i-m.Left+1)
			}
		}
	}
}

// findMargins tells notes beside the table from its columns. A column that the layer lists is never a note.
func (t *table) findMargins(filled []int, rows int) {
	isListed := func(i int) bool { return t.in.Types[t.in.ColumnName(cell.NameAt(t.names[i], i))] != "" }
	// On the right, a note in the row of the header stands apart, and has nothing below it.
	for last := len(t.names) - 1; last > 0 && !isListed(last); last-- {
		isNote := t.names[last-1] == "" && filled[last] == 0
		if t.names[last] != "" && !isNote {
			break
		}
		t.names = t.names[:last]
	}
	// On the left, a column without a heading often has the labels or the numbers of all rows.
	for t.leftMargin < len(t.names) && t.names[t.leftMargin] == "" {
		if 2*filled[t.leftMargin] > rows || isListed(t.leftMargin) {
			break
		}
		t.leftMargin++
	}
}

func uncalculatedError(column, line int) error {
	return fmt.Errorf("cell %s has a formula that was never calculated; open the workbook in Excel and save it, "+
		"or in LibreOffice choose Data > Calculate > Recalculate Hard and save it", cellrange.CellName(column, line))
}
