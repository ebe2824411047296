// Package csvfile reads tables with coordinates or geometries, as spreadsheets, databases and people write them.
//
// What is detected decides what a version serves. So a released rule of detection changes only with a new dialect.
package csvfile

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/cell"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/locate"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/stored"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// table is a file, and what is known about it so far.
type table struct {
	header

	in        reader.Input
	out       reader.Sink
	sheet     *Sheet // nil for a text file
	projected bool   // the layer's system is not in degrees
	detected  map[string]string

	encoding string // empty for Unicode
	at       location
	// headerEnd is the last line before the data.
	headerEnd int
	// leftMargin is the number of columns with notes on the left of a grid, and footer its first line of notes below, or 0.
	leftMargin, footer int
	// units has the text of the lines between the header and the data, by column.
	units       map[int]string
	hemispheres locate.Hemispheres
	eastFirst   bool // in a column with both coordinates
	// lacksOrder means that nothing settles eastFirst, so that a pair among the geometries of a column is unreadable.
	lacksOrder bool
	columns    []column
	mark       byte // the decimal mark; 0 if no value shows it
	srid       int  // that the geometries name, or 0
}

// Read is the reader.Func for CSV. Columns with coordinates are properties too; one with geometries is not.
func Read(ctx context.Context, in reader.Input, out reader.Sink) error {
	t := newTable(in, out)
	if err := t.findEncoding(); err != nil {
		return err
	}
	return t.read(ctx)
}

func newTable(in reader.Input, out reader.Sink) *table {
	return &table{in: in, out: out, detected: map[string]string{}, units: map[int]string{}, projected: locate.IsProjected(in.Options)}
}

func (t *table) read(ctx context.Context) error {
	if err := t.findHeader(); err != nil {
		return err
	}
	if t.isGrid() {
		if err := t.frame(); err != nil {
			return err
		}
	}
	names, err := cell.Names(t.names, t.in.Options, t.out.Warn)
	if err != nil {
		return fmt.Errorf("line %d: %w", t.line, err)
	}
	if t.sheet != nil {
		if err := t.sheet.AdmitNames(len(strings.Join(names, `":null,"`))); err != nil {
			return err
		}
	}
	if t.in.X == "" && t.in.WKT == "" && t.find(names, t.in.GeometryColumn) >= 0 {
		t.in.WKT = t.in.GeometryColumn
	}
	if err := t.findColumns(names); err != nil {
		return err
	}
	if err := t.survey(ctx); err != nil {
		return err
	}
	properties, err := t.begin(ctx)
	if err != nil {
		return err
	}
	return t.emit(ctx, properties)
}

// findColumns sets the columns with the types that are stated, those of the geometry, and where the data begin.
func (t *table) findColumns(names []string) error {
	declared, err := t.readCSVT()
	if err != nil {
		return err
	}
	if err := t.findLocation(names, declared); err != nil {
		return err
	}
	if err := locate.CheckGridNames(t.in.Options, t.at.names(names)...); err != nil {
		return err
	}
	for i, name := range names {
		t.columns = append(t.columns, column{index: i, name: name, kind: t.in.Types[name]})
	}
	for i, word := range declared {
		if i == t.at.x || i == t.at.y { // they are numbers, even if they are written as strings
			continue
		}
		if err := t.columns[i].declare(word); err != nil {
			return err
		}
	}
	t.headerEnd = t.line
	if t.in.StrictImport() {
		t.skipSubheaders()
	}
	t.hemispheres, err = locate.StatedHemispheres(t.in.Options, t.heading(t.at.x), t.heading(t.at.y), names)
	if err == nil && t.isGrid() {
		err = t.findFooter()
	}
	return err
}

// heading returns the name and the units of the column with one coordinate, or else of that with both.
func (t *table) heading(axis int) locate.Heading {
	column := max(axis, t.at.wkt)
	return locate.Heading{Name: t.columns[column].name, Units: t.units[column]}
}

// gdalArguments returns what GDAL needs to read the same geometries.
func (t *table) gdalArguments() []string {
	if t.sheet != nil { // GDAL reads no geometries from a workbook
		return nil
	}
	if t.at.wkt >= 0 {
		return []string{"CSV:" + t.in.Path, "-oo", "GEOM_POSSIBLE_NAMES=" + t.names[t.at.wkt], "-oo", "KEEP_GEOM_COLUMNS=NO"}
	}
	return []string{"CSV:" + t.in.Path, "-oo", "X_POSSIBLE_NAMES=" + t.names[t.at.x], "-oo", "Y_POSSIBLE_NAMES=" + t.names[t.at.y]}
}

// begin hands over the schema, and returns the columns that are properties.
func (t *table) begin(ctx context.Context) ([]*column, error) {
	schema := reader.Schema{System: reader.System{EPSG: t.srid}, Detected: t.detected, GDALArguments: t.gdalArguments()}
	var properties []*column
	for i := range t.columns {
		c := &t.columns[i]
		blank := t.names[i] == "" && !c.filled && c.kind == ""
		if i == t.at.wkt || i < t.leftMargin || blank {
			continue
		}
		if c.uncalculated { // so that no filter or check takes its values for null
			t.out.Warn(reader.Warning{
				Code: reader.CodeColumnLeftOut, Column: c.name,
				Message: fmt.Sprintf("column %q is left out: its formulas were never calculated", c.name),
			})
			continue
		}
		if (i == t.at.x || i == t.at.y) && (c.kind == "" || c.kind == "number") {
			c.kind = "number"
		} else if err := c.decide(t.mark, t.delimiter, t.in.StrictImport(), t.out.Warn); err != nil {
			return nil, err
		}
		c.key = cell.Key(len(properties), c.name)
		properties = append(properties, c)
	}
	if t.in.StrictImport() {
		if err := t.protectCodes(ctx, properties); err != nil {
			return nil, err
		}
	}
	for _, c := range properties {
		schema.Columns = append(schema.Columns, model.Property{Name: c.name, Type: c.kind})
		if t.isHidden(c.index) {
			schema.Hidden = append(schema.Hidden, c.name)
		}
	}
	if t.sheet != nil {
		schema.SkippedRows = t.sheet.SkippedRows
	}
	return properties, t.out.Begin(schema)
}

// oddRows are the rows that do not have the form of the header.
type oddRows struct {
	notes, short, long tally
	margins            tally // rows with a value in a column without a heading
	totals, footer     tally // of a grid
}

// row is a row of data.
type row struct {
	Row // with at least one cell for each column

	defects reader.Defect
}

// eachRow calls `visit` for each data row. It calls `skip`, which may be nil, for every other row except the header.
func (t *table) eachRow(ctx context.Context, skip func(row), visit func(row) error) (odd oddRows, err error) {
	if t.isGrid() {
		return t.eachGridRow(ctx, skip, visit)
	}
	var unnamed error // about the first row with a value beyond the names
	isRagged := false
	s := t.rows(t.delimiter)
	for err == nil && s.Scan() {
		r := s.Row()
		var defects reader.Defect
		switch {
		case bytes.HasPrefix(r.Cells[0], []byte("<<<<<<< ")):
			return odd, fmt.Errorf("line %d has a mark of an unfinished merge; finish it, and commit the file again", r.Line)
		case r.Line == t.line, t.isRepeated(r.Cells):
			continue
		case r.Line <= t.headerEnd:
			if skip != nil {
				skip(row{Row: r})
			}
			continue
		case len(r.Cells) > len(t.names) && width(r.Cells) > len(t.names):
			if len(r.Cells) != t.cellCount || t.in.Dialect < dialects.SheetGrids {
				return odd, t.unnamedCellsError(r)
			}
			if odd.margins.count == 0 {
				unnamed = t.unnamedCellsError(r)
			}
			odd.margins.add(r.Line)
			if width(r.Cells[:len(t.names)]) == 0 {
				if skip != nil {
					skip(row{Row: r})
				}
				continue
			}
		case len(r.Cells) == 1 && len(t.names) > 1 && !locate.IsGeometry(r.Cells[0]):
			odd.notes.add(r.Line)
			if skip != nil {
				skip(row{Row: r})
			}
			continue
		case len(r.Cells) < len(t.names):
			odd.short.add(r.Line)
			r.Cells = append(r.Cells, make([][]byte, len(t.names)-len(r.Cells))...)
			defects = reader.ShortRow
		case len(r.Cells) > t.cellCount:
			odd.long.add(r.Line)
			defects = reader.LongRow
		}
		isRagged = isRagged || len(s.Row().Cells) != t.cellCount
		for i := 0; t.padded && i < len(r.Cells); i++ {
			r.Cells[i] = bytes.TrimSpace(r.Cells[i])
		}
		if err = ctx.Err(); err == nil {
			err = visit(row{r, defects})
		}
	}
	if isRagged { // only if all rows have as many cells as the header is it certain that no value has shifted
		err = cmp.Or(err, unnamed)
	}
	return odd, cmp.Or(err, s.Err())
}

func (t *table) unnamedCellsError(r Row) error {
	remedy := "name each column"
	if t.sheet == nil {
		remedy += fmt.Sprintf(", put values with %q into quotes, or set delimiter (--delimiter)", string(t.delimiter))
	}
	return fmt.Errorf("line %d has %d cells, but line %d names %d columns; %s", r.Line, width(r.Cells), t.line, len(t.names), remedy)
}

// emit hands over the features.
func (t *table) emit(ctx context.Context, properties []*column) error {
	var f reader.Feature
	var x, y locate.Coordinate
	_, err := t.eachRow(ctx, t.skipRow, func(r row) error {
		cells := r.Cells
		f = reader.Feature{Line: r.Line, Defects: r.defects, WKB: f.WKB[:0], Properties: append(f.Properties[:0], '{')}
		if t.at.wkt >= 0 && !t.isPair(cells) {
			if geometry, err := stored.GeometryIn(cmp.Or(t.srid, t.in.SRID, geo.WGS84), string(cells[t.at.wkt])); err == nil {
				f.WKB = geometry.WKB
			}
		} else {
			isComplete := t.readPoint(&x, &y, cells)
			t.hemispheres.Apply(&x, &y, func(column int) []byte { return cells[column] }, r.Line)
			if isComplete {
				f.WKB = locate.AppendPoint(f.WKB, x.Value, y.Value)
			}
		}
		if len(f.WKB) == 0 && !t.lacksPosition(cells) {
			f.Flaws = []string{"its geometry in " + t.at.describe(t.names) + " cannot be read"}
			f.Defects |= reader.UnreadablePosition
		}
		if t.in.Remainder != nil {
			t.leaveOutPosition(&f, cells)
			t.leaveOutFailures(&f, properties, r.Row)
			t.leaveOutMargins(r.Row)
		}
		for _, c := range properties {
			text := cells[c.index]
			mark := c.mark
			switch { // a bad coordinate costs its geometry, and not the file
			case c.index == t.at.x && c.kind == "number":
				text = x.JSON
				mark = '.'
			case c.index == t.at.y && c.kind == "number":
				text = y.JSON
				mark = '.'
			case c.kind != "string" && t.isError(r.Row, c.index):
				text = nil
			case c.kind == "date" && t.isGrid():
				text = withoutHiddenTime(text, r.typeOf(c.index))
			}
			var fits bool
			f.Properties, fits = t.appendValue(append(f.Properties, c.key...), c.kind, text, mark)
			if !fits {
				return c.misfit(r.Line)
			}
		}
		f.Properties = append(f.Properties, '}')
		return t.out.Add(&f)
	})
	if err != nil {
		return err
	}
	return t.hemispheres.Report(t.out.Warn)
}

// isError reports whether a cell has an error that cell.IsMissing may not know.
func (t *table) isError(r Row, column int) bool {
	text := r.Cells[column]
	mayBeError := len(text) > 0 && text[0] == '#' && t.in.Dialect >= dialects.ShownValues
	return r.typeOf(column).Has(ErrorCell) || (mayBeError && cell.IsNewerFailure(text))
}

// appendValue is cell.Append by the rules of the file's dialect.
func (t *table) appendValue(out []byte, kind string, text []byte, mark byte) ([]byte, bool) {
	switch {
	case kind == "number" && t.in.Dialect >= dialects.ExactDecimals:
		return cell.AppendDecimal(out, text, mark)
	case kind == "datetime":
		out, fits := cell.Append(out, kind, text, mark)
		return t.in.DropAssumedZone(out, kind, text), fits
	}
	return cell.Append(out, kind, text, mark)
}

// readPoint reads the coordinates of a row, and reports whether it has both.
func (t *table) readPoint(x, y *locate.Coordinate, cells [][]byte) bool {
	if t.at.wkt < 0 {
		return t.readCoordinates(x, y, cells[t.at.x], cells[t.at.y])
	}
	first, second, _ := locate.SplitPair(cells[t.at.wkt])
	return t.readPair(x, y, first, second, t.eastFirst)
}

func (t *table) readCoordinates(x, y *locate.Coordinate, east, north []byte) bool {
	var mark byte
	if t.projected {
		mark = cmp.Or(t.mark, '.')
	}
	x.Read(east, mark, "EW")
	y.Read(north, mark, "NS")
	if t.in.StrictImport() && (len(x.JSON) == 0 || len(y.JSON) == 0) {
		x.Read(locate.WithSigns(east), mark, "EW")
		y.Read(locate.WithSigns(north), mark, "NS")
	}
	return len(x.JSON) > 0 && len(y.JSON) > 0
}
