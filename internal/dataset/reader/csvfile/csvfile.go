// Package csvfile reads tables with coordinates or geometries, as spreadsheets, databases and people write them.
//
// What is detected decides what a version serves. So a released rule of detection changes only with a new dialect.
package csvfile

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/cell"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/geo/stored"
	"github.com/honua-io/honua-gitops/internal/syntax/charset"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// table is a file, and what is known about it so far.
type table struct {
	header

	in        reader.Input
	out       reader.Sink
	projected bool // the layer's system is not in degrees
	detected  map[string]string

	charset charset.Charset
	offset  int64 // of the text, after a byte order mark
	at      location
	columns []column
	mark    byte // the decimal mark; 0 if no value shows it
	srid    int  // that the geometries name, or 0
}

// Read is the reader.Func for CSV. Columns with coordinates are properties too; one with geometries is not.
func Read(ctx context.Context, in reader.Input, out reader.Sink) error {
	t := &table{in: in, out: out, detected: map[string]string{}}
	if in.SRID != 0 && in.SRID != geo.WGS84 && in.SRID != geo.WGS84Heights {
		definition, _ := projection.Definition(in.SRID)
		t.projected = !strings.HasPrefix(definition, "GEOGCS")
	}
	if err := t.findEncoding(); err != nil {
		return err
	}
	if err := t.findHeader(); err != nil {
		return err
	}
	names, err := cell.Names(t.names, out.Warn)
	if err != nil {
		return fmt.Errorf("line %d: %w", t.line, err)
	}
	if in.X == "" && in.WKT == "" && find(names, in.GeometryColumn) >= 0 {
		t.in.WKT = in.GeometryColumn
	}
	if err := t.findLocation(names); err != nil {
		return err
	}
	for i, name := range names {
		t.columns = append(t.columns, column{index: i, name: name, kind: in.Types[name]})
	}
	if err := t.survey(ctx); err != nil {
		return err
	}
	properties, err := t.begin()
	if err != nil {
		return err
	}
	return t.emit(ctx, properties)
}

// begin hands over the schema, and returns the columns that are properties.
func (t *table) begin() ([]*column, error) {
	schema := reader.Schema{System: reader.System{EPSG: t.srid}, Detected: t.detected}
	var properties []*column
	for i := range t.columns {
		c := &t.columns[i]
		blank := t.names[i] == "" && !c.filled && c.kind == ""
		if i == t.at.wkt || blank {
			continue
		}
		if (i == t.at.x || i == t.at.y) && (c.kind == "" || c.kind == "number") {
			c.kind = "number"
		} else if err := c.decide(t.mark, t.delimiter, t.out.Warn); err != nil {
			return nil, err
		}
		c.key = cell.Key(len(properties), c.name)
		properties = append(properties, c)
		schema.Columns = append(schema.Columns, catalog.Property{Name: c.name, Type: c.kind})
	}
	return properties, t.out.Begin(schema)
}

// oddRows are the rows that do not have the form of the header.
type oddRows struct{ notes, short tally }

// eachRow calls visit for each row of data, with a cell for each column.
func (t *table) eachRow(ctx context.Context, visit func(cells [][]byte, line int) error) (odd oddRows, err error) {
	s := t.scanner(t.delimiter)
	for err == nil && s.scan() {
		switch {
		case bytes.HasPrefix(s.cells[0], []byte("<<<<<<< ")):
			return odd, fmt.Errorf("line %d has a mark of an unfinished merge; finish it, and commit the file again", s.line)
		case s.line <= t.line, t.isRepeated(s.cells):
			continue
		case len(s.cells) > len(t.names) && width(s.cells) > len(t.names):
			return odd, fmt.Errorf("line %d has %d cells, but line %d names %d columns; name each column, put values with %q into quotes, or set delimiter (--delimiter)",
				s.line, width(s.cells), t.line, len(t.names), string(t.delimiter))
		case len(s.cells) == 1 && len(t.names) > 1 && !isGeometry(s.cells[0]):
			odd.notes.add(s.line)
			continue
		case len(s.cells) < len(t.names):
			odd.short.add(s.line)
			s.cells = append(s.cells, make([][]byte, len(t.names)-len(s.cells))...)
		}
		for i := 0; t.padded && i < len(s.cells); i++ {
			s.cells[i] = bytes.TrimSpace(s.cells[i])
		}
		if err = ctx.Err(); err == nil {
			err = visit(s.cells, s.line)
		}
	}
	return odd, cmp.Or(err, s.err)
}

// emit hands over the features.
func (t *table) emit(ctx context.Context, properties []*column) error {
	var f reader.Feature
	var x, y coordinate
	_, err := t.eachRow(ctx, func(cells [][]byte, line int) error {
		f = reader.Feature{Line: line, WKB: f.WKB[:0], Properties: append(f.Properties[:0], '{')}
		if t.at.wkt >= 0 {
			if geometry, err := stored.GeometryIn(cmp.Or(t.srid, t.in.SRID, geo.WGS84), string(cells[t.at.wkt])); err == nil {
				f.WKB = geometry.WKB
			}
		} else if t.readPoint(&x, &y, cells) {
			f.WKB = binary.LittleEndian.AppendUint64(append(f.WKB, 1, 1, 0, 0, 0), math.Float64bits(x.value))
			f.WKB = binary.LittleEndian.AppendUint64(f.WKB, math.Float64bits(y.value))
		}
		if len(f.WKB) == 0 && !t.lacksPosition(cells) {
			f.Flaws = []string{"its geometry in " + t.at.describe(t.names) + " cannot be read"}
		}
		for _, c := range properties {
			text, mark := cells[c.index], c.mark
			switch { // a bad coordinate costs its geometry, and not the file
			case c.index == t.at.x && c.kind == "number":
				text, mark = x.json, '.'
			case c.index == t.at.y && c.kind == "number":
				text, mark = y.json, '.'
			}
			var fits bool
			f.Properties, fits = cell.Append(append(f.Properties, c.key...), c.kind, text, mark)
			if !fits {
				return cell.Misfit("line "+strconv.Itoa(line), c.name, c.kind)
			}
		}
		f.Properties = append(f.Properties, '}')
		return t.out.Add(&f)
	})
	return err
}

// readPoint reads the coordinates of a row, and reports whether it has both.
func (t *table) readPoint(x, y *coordinate, cells [][]byte) bool {
	var mark byte
	if t.projected {
		mark = cmp.Or(t.mark, '.')
	}
	x.read(cells[t.at.x], mark, "EW")
	y.read(cells[t.at.y], mark, "NS")
	return len(x.json) > 0 && len(y.json) > 0
}
