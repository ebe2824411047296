package csvfile

import (
	"bytes"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/cell"
)

const marginNotes = "notes and totals around the table"

// skipRow handles a row that does not become a feature, such as a note or a line above the header. It adds the row's text
// to Input.Remainder, so that a review can compare that text too.
func (t *table) skipRow(r row) {
	name := "notes between the rows"
	switch {
	case r.Line < t.line:
		name = "lines above the header"
	case r.Line <= t.headerEnd:
		name = "lines below the header"
	case t.isGrid(), len(r.Cells) > 1: // only a line of text with one cell can be a damaged row
		name = marginNotes
	case !bytes.HasPrefix(r.Cells[0], []byte("#")): // it is not a comment, so it may be a damaged data row
		t.out.Skip(r.Line)
	}
	if t.in.Remainder != nil {
		text := bytes.Join(r.Cells[:width(r.Cells)], []byte(","))
		t.in.Remainder.AddToFile(name, reader.TextValue(bytes.TrimSpace(text)))
	}
}

// leaveOutMargins adds the notes beside a feature to Input.Remainder.
func (t *table) leaveOutMargins(r Row) {
	for i, text := range r.Cells {
		isMargin := i < t.leftMargin || i >= len(t.names)
		if isMargin && !isBlank(text) {
			t.in.Remainder.AddToFile(marginNotes, reader.TextValue(bytes.TrimSpace(text)))
		}
	}
}

// leaveOutPosition keeps the original text of a row's coordinate or WKT cells in f.Leftovers, so that a review can
// compare it. The text is kept only if converting it to a geometry failed or may have lost information.
func (t *table) leaveOutPosition(f *reader.Feature, cells [][]byte) {
	switch {
	case t.lacksPosition(cells):
	case t.at.wkt >= 0:
		f.LeaveOutGeometryText(t.columns[t.at.wkt].name, cells[t.at.wkt])
	case len(f.WKB) == 0: // the position is unreadable, and a non-numeric cell is also null as a property
		f.LeaveOutGeometry(t.columns[t.at.x].name, reader.TextValue(bytes.TrimSpace(cells[t.at.x])))
		f.LeaveOutGeometry(t.columns[t.at.y].name, reader.TextValue(bytes.TrimSpace(cells[t.at.y])))
	}
}

// leaveOutFailures keeps cells such as #REF! in f.Leftovers. They are served as null, so a review could not otherwise tell
// them from empty cells.
func (t *table) leaveOutFailures(f *reader.Feature, properties []*column, r Row) {
	for _, c := range properties {
		text := bytes.TrimSpace(r.Cells[c.index])
		if c.kind != "string" && (cell.IsFailure(text) || t.isError(r, c.index)) {
			f.LeaveOut(c.name, reader.TextValue(text))
		}
	}
}
