package csvfile

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"math"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/cell"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/locate"
	"github.com/honua-io/honua-gitops/internal/geo/stored"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/syntax/charset"
)

// tally counts rows, and remembers the line of the first.
type tally struct{ count, line int }

func (t *tally) add(line int) {
	t.count++
	t.line = cmp.Or(t.line, line)
}

func (t *tally) String() string {
	if t.count == 1 {
		return fmt.Sprintf("line %d", t.line)
	}
	return fmt.Sprintf("line %d and %d more", t.line, t.count-1)
}

// survey is what a first pass finds out about the positions.
type survey struct {
	located, missing, unreadable tally
	outside, swapped             tally // positions that are no degrees, and those of them that would be with x and y swapped
	commas                       int   // coordinates with a decimal comma, less those with a point
	x, y                         locate.Coordinate
}

// survey reads all rows, because the last one can change the type of a column.
func (t *table) survey(ctx context.Context) error {
	var s survey
	var total tally
	unchecked := t.hasStoredCodePage()
	odd, err := t.eachRow(ctx, nil, func(r row) error {
		cells := r.Cells
		line := r.Line
		for i := range t.columns {
			if unchecked && bytes.Contains(cells[i], []byte("\ufffd")) {
				return reader.EncodingError(&charset.Error{Place: fmt.Sprintf("line %d", line), Encoding: t.encoding})
			}
			switch {
			case i < t.leftMargin, t.isError(r.Row, i):
			case !r.typeOf(i).Has(UncalculatedCell):
				t.columns[i].observe(cells[i], r.typeOf(i), line)
			case t.mayPublish(i):
				return uncalculatedError(i, line)
			default:
				t.columns[i].uncalculated = true
			}
		}
		total = (tally{})
		if isTotal(cells[0]) {
			total.add(line)
		}
		t.surveyPosition(&s, cells, line)
		return nil
	})
	if err != nil {
		return err
	}
	switch {
	case s.located.count == 0 && s.unreadable.count > 0:
		return fmt.Errorf("line %d: no row has a position that can be read in %s; set x and y (--x, --y) to columns with numbers, or wkt (--wkt)",
			s.unreadable.line, t.at.describe(t.names))
	case 2*s.swapped.count > s.located.count && t.at.wkt >= 0:
		advice := t.swapAdvice(t.columns[t.at.wkt].name, "rename the column to lon_lat or lat_lon, in the order of its values")
		return fmt.Errorf("line %d: the latitudes in %s are beyond 90 degrees; %s, or set srid (--srid)",
			s.swapped.line, t.at.describe(t.names), advice)
	case 2*s.swapped.count > s.located.count:
		err := fmt.Errorf("line %d: the latitudes in %q are beyond 90 degrees; if the columns are swapped, set x and y (--x, --y), or else srid (--srid)",
			s.swapped.line, t.names[t.at.y])
		return reader.Ask(err, reader.LocationTrial(t.columns[t.at.y].name, t.columns[t.at.x].name, ""))
	case 2*s.outside.count > s.located.count:
		return locate.AskForSRID(fmt.Sprintf("line %d: the numbers in %s are not degrees", s.outside.line, t.at.describe(t.names)))
	}
	t.warn("note_row", odd.notes, "left out, because there is only one cell, as in a note")
	t.warn("margin_notes", odd.margins, "values beside the table are left out, because their column has no heading")
	t.warn("footer_notes", odd.footer, "left out, as a note or a sum below the table")
	t.warn("totals_left_out", odd.totals, "left out, as a row of totals")
	t.warn("total_row", total, "the last row looks like a sum, and is served as a feature; delete it if it is none")
	t.warn("short_row", odd.short, "fewer cells than columns; the last columns have no value")
	if t.in.Dialect >= dialects.Defects {
		t.warn("long_row", odd.long, "more cells than columns; the values may be in the wrong columns")
	}
	t.warn("no_position", s.missing, "no position; served without a geometry")
	return t.findMark(s.commas)
}

// isTotal reports whether a row begins as sums do in spreadsheets. It can still be a feature, such as a filling station.
func isTotal(first []byte) bool {
	switch string(first) {
	case "Total", "TOTAL", "total", "Grand Total", "Sum", "Summe", "Gesamt", "Totale", "Totaal", "合計":
		return true
	}
	return false
}

func (t *table) warn(code string, rows tally, what string) {
	if rows.count > 0 {
		t.out.Warn(reader.Warning{Code: code, Count: rows.count, Message: rows.String() + ": " + what})
	}
}

func (t *table) surveyPosition(s *survey, cells [][]byte, line int) {
	switch {
	case t.lacksPosition(cells):
		s.missing.add(line)
	case t.at.wkt < 0, t.isPair(cells):
		if !t.readPoint(&s.x, &s.y, cells) {
			s.unreadable.add(line)
			return
		}
		s.located.add(line)
		if t.projected {
			return
		}
		switch cmp.Or(s.x.Mark, s.y.Mark) {
		case ',':
			s.commas++
		case '.':
			s.commas--
		}
		x := math.Abs(s.x.Value)
		y := math.Abs(s.y.Value)
		if x > 360 || y > 90 {
			s.outside.add(line)
			if x <= 90 && y <= 180 {
				s.swapped.add(line)
			}
		}
	case s.located.count == 0: // the first geometry tells the system, if it is as PostGIS writes it
		if geometry, err := stored.ParseGeometry(string(cells[t.at.wkt])); err != nil {
			s.unreadable.add(line)
		} else {
			s.located.add(line)
			t.srid = geometry.SRID
		}
	}
}

func (t *table) lacksPosition(cells [][]byte) bool {
	if t.at.wkt >= 0 {
		return cell.IsMissing(bytes.TrimSpace(cells[t.at.wkt]))
	}
	return cell.IsMissing(bytes.TrimSpace(cells[t.at.x])) && cell.IsMissing(bytes.TrimSpace(cells[t.at.y]))
}

// findMark sets the decimal mark of the file: that of the coordinates, or else that of the first column that leaves no doubt.
func (t *table) findMark(commas int) error {
	switch {
	case commas > 0:
		t.mark = ','
	case commas < 0:
		t.mark = '.'
	case t.projected && t.at.wkt < 0:
		x := &t.columns[t.at.x]
		y := &t.columns[t.at.y]
		t.mark = cmp.Or(x.provenMark(), y.provenMark())
		if t.mark == 0 && x.point.fits() && x.ambiguousLine > 0 {
			return fmt.Errorf("line %d: the separator in column %q can stand before thousands or decimals; save coordinates without separators of thousands",
				x.ambiguousLine, x.name)
		}
	}
	for i := 0; i < len(t.columns) && t.mark == 0 && t.delimiter != ','; i++ {
		t.mark = t.columns[i].provenMark()
	}
	return nil
}
