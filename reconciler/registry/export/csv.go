package export

import (
	"context"
	"encoding/json"
	"io"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/internal/geo"
)

// CSV writes a table with one line for each feature: its id, its properties, and its geometry as WKT. For points there
// are also two columns with the coordinates.
type CSV struct {
	layer  Layer
	out    io.Writer
	line   []byte
	ids    bool // the table has a column of ids
	points bool
}

// byteOrderMark tells Excel that a file is in UTF-8.
const byteOrderMark = "\ufeff"

// NewCSV writes the header line of a table. For a spreadsheet the file begins with a byte order mark, which can confuse
// other programs.
func NewCSV(out io.Writer, layer Layer, spreadsheet bool) (*CSV, error) {
	c := &CSV{layer: layer, out: out, points: strings.EqualFold(layer.GeometryType, "Point")}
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
		x, y := "x", "y"
		if layer.epsg() == geo.WGS84 {
			x, y = "longitude", "latitude"
		}
		names = append(names, layer.free(x), layer.free(y))
	}
	names = append(names, layer.free("WKT"))
	for i, name := range names {
		if i > 0 {
			c.line = append(c.line, ',')
		}
		if strings.ContainsAny(name, ",\"\r\n") || isFormula(name) {
			c.line = appendQuoted(c.line, name)
		} else {
			c.line = append(c.line, name...)
		}
	}
	return c, c.end()
}

func (c *CSV) end() error {
	_, err := c.out.Write(append(c.line, '\n'))
	c.line = c.line[:0]
	return err
}

// Add writes a feature.
func (c *CSV) Add(_ context.Context, text []byte) error {
	f, err := parse(text)
	if err != nil {
		return err
	}
	if c.ids {
		c.line = append(appendValue(c.line, f.ID), ',')
	}
	for _, p := range c.layer.Properties {
		c.line = append(appendValue(c.line, f.Properties[p.Name]), ',')
	}
	var shape geometry
	if !isNull(f.Geometry) {
		if err := json.Unmarshal(f.Geometry, &shape); err != nil {
			return err
		}
	}
	if c.points {
		var position []json.Number
		if shape.Type == "Point" {
			if err := json.Unmarshal(shape.Coordinates, &position); err != nil {
				return err
			}
		}
		for i := range 2 {
			if i < len(position) {
				c.line = append(c.line, position[i]...)
			}
			c.line = append(c.line, ',')
		}
	}
	if shape.Type != "" {
		c.line = append(shape.appendWKT(append(c.line, '"')), '"')
	}
	return c.end()
}

// Close does nothing, because every line is already written.
func (c *CSV) Close(context.Context) error { return nil }

// appendValue writes texts in quotes, so that programs can distinguish them from numbers, and null as an empty field.
func appendValue(out []byte, value json.RawMessage) []byte {
	switch {
	case isNull(value):
		return out
	case value[0] == '"', value[0] == '{', value[0] == '[':
		return appendQuoted(out, textOf(value))
	}
	return append(out, value...)
}

func appendQuoted(out []byte, text string) []byte {
	out = append(out, '"')
	if isFormula(text) {
		out = append(out, '\'')
	}
	return append(append(out, strings.ReplaceAll(text, `"`, `""`)...), '"')
}

// isFormula reports whether a spreadsheet would interpret a text as a formula, even in quotes
// (https://owasp.org/www-community/attacks/CSV_Injection). Numbers such as -1 are harmless.
func isFormula(text string) bool {
	if text == "" || !strings.ContainsAny(text[:1], "=+-@\t\r") {
		return false
	}
	if len(text) == 1 {
		return false
	}
	_, err := strconv.ParseFloat(text, 64)
	return err != nil
}
