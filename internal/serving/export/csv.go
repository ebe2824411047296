package export

import (
	"bytes"
	"context"
	"io"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
)

// CSV writes a table with one line for each feature: its id, its properties, and its geometry as WKT. For points there
// are also two columns with the coordinates.
type CSV struct {
	layer  Layer
	out    io.Writer
	line   []byte
	ids    bool // the table has a column of ids
	points bool
	row    *row
}

// byteOrderMark tells Excel that a file is in UTF-8.
const byteOrderMark = "\ufeff"

// NewCSV writes the header line of a table. For a spreadsheet the file begins with a byte order mark, which can confuse
// other programs.
func NewCSV(out io.Writer, layer Layer, spreadsheet bool) (*CSV, error) {
	c := &CSV{layer: layer, out: out, row: newRow(layer)}
	c.points = strings.EqualFold(layer.GeometryType, "Point") && !layer.SkipGeometry
	c.ids = layer.Key == "" && layer.IDs == ""
	if spreadsheet {
		c.line = append(c.line, byteOrderMark...)
	}
	var names []string
	if c.ids {
		names = append(names, layer.free("id"))
	}
	for _, p := range layer.Properties {
		names = append(names, p.Name)
	}
	if c.points {
		x := "x"
		y := "y"
		if layer.epsg() == geo.WGS84 {
			x = "longitude"
			y = "latitude"
		}
		names = append(names, layer.free(x), layer.free(y))
	}
	if !layer.SkipGeometry {
		names = append(names, layer.free("WKT"))
	}
	for i, name := range names {
		if i > 0 {
			c.line = append(c.line, ',')
		}
		if strings.ContainsAny(name, ",\"\r\n") || isFormula([]byte(name)) {
			c.line = appendQuoted(c.line, []byte(name))
		} else {
			c.line = append(c.line, name...)
		}
	}
	return c, c.end()
}

func (c *CSV) end() error {
	c.line = append(c.line, '\n')
	_, err := c.out.Write(c.line)
	c.line = c.line[:0]
	return err
}

// Add writes a feature.
func (c *CSV) Add(_ context.Context, text []byte) error {
	if err := c.row.read(text); err != nil {
		return err
	}
	shape := c.row.geometry
	if c.ids {
		c.line = append(appendValue(c.line, c.row.id), ',')
	}
	for _, value := range c.row.values {
		c.line = append(appendValue(c.line, value), ',')
	}
	if c.layer.SkipGeometry {
		c.line = bytes.TrimSuffix(c.line, []byte{','})
		return c.end()
	}
	if c.points {
		x, y := pointCoordinates(shape)
		c.line = append(append(c.line, x...), ',')
		c.line = append(append(c.line, y...), ',')
	}
	if len(shape.Type) > 0 {
		c.line = append(appendWKT(append(c.line, '"'), shape), '"')
	}
	return c.end()
}

// Close does nothing, because every line is already written.
func (c *CSV) Close(context.Context) error { return nil }

// appendValue writes texts in quotes, so that programs can distinguish them from numbers, and null as an empty field.
func appendValue(out, value []byte) []byte {
	switch {
	case rawjson.IsNull(value):
		return out
	case value[0] == '"', value[0] == '{', value[0] == '[':
		return appendQuoted(out, textOf(value))
	}
	return append(out, value...)
}

func appendQuoted(out, text []byte) []byte {
	out = append(out, '"')
	if isFormula(text) {
		out = append(out, '\'')
	}
	for {
		before, after, found := bytes.Cut(text, []byte(`"`))
		out = append(append(out, before...), '"')
		if !found {
			return out
		}
		out = append(out, '"')
		text = after
	}
}

// isFormula reports whether a spreadsheet would interpret a text as a formula, even in quotes
// (https://owasp.org/www-community/attacks/CSV_Injection). Numbers such as -1 are harmless.
func isFormula(text []byte) bool {
	if len(text) <= 1 || strings.IndexByte("=+-@\t\r", text[0]) < 0 {
		return false
	}
	_, err := strconv.ParseFloat(string(text), 64)
	return err != nil
}
