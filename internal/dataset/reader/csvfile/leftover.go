package csvfile

import (
	"bytes"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
)

// skipRow reports a row that is no feature.
func (t *table) skipRow(r row) {
	name := "notes between the rows"
	switch {
	case r.line < t.line:
		name = "lines above the header"
	case r.line <= t.headerEnd:
		name = "lines below the header"
	case !bytes.HasPrefix(r.cells[0], []byte("#")): // it may be a damaged row
		t.out.Skip(r.line)
	}
	if t.in.Remainder != nil {
		text := bytes.Join(r.cells[:width(r.cells)], []byte(","))
		t.in.Remainder.AddToFile(name, reader.TextValue(bytes.TrimSpace(text)))
	}
}

// leaveOutPosition records the cells of a position, if the feature lacks a part of them.
func (t *table) leaveOutPosition(f *reader.Feature, cells [][]byte) {
	switch {
	case t.lacksPosition(cells):
	case t.at.wkt >= 0:
		f.LeaveOutGeometryText(t.columns[t.at.wkt].name, cells[t.at.wkt])
	case len(f.WKB) == 0: // as a property, a cell that is no number is null
		f.LeaveOutGeometry(t.columns[t.at.x].name, reader.TextValue(bytes.TrimSpace(cells[t.at.x])))
		f.LeaveOutGeometry(t.columns[t.at.y].name, reader.TextValue(bytes.TrimSpace(cells[t.at.y])))
	}
}
