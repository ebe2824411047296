package export

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"strings"
	"unicode/utf8"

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

	columns   map[string]int // the positions of the properties
	values    [][]byte       // of the present feature
	compacted bytes.Buffer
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
	c.columns, c.values = make(map[string]int, len(layer.Properties)), make([][]byte, len(layer.Properties))
	for i, p := range layer.Properties {
		names = append(names, p.Name)
		c.columns[p.Name] = i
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
	if !c.layer.Compact {
		c.compacted.Reset()
		if err := json.Compact(&c.compacted, text); err != nil {
			return fmt.Errorf("%w: %w", errNoFeature, err)
		}
		text = c.compacted.Bytes()
	}
	if !bytes.HasPrefix(text, []byte("{")) {
		return errNoFeature
	}
	var id []byte
	var shape geometry
	clear(c.values)
	for name, value := range rawjson.Members(text) {
		switch string(name) {
		case "id":
			id = value
		case "geometry":
			shape = geometryOf(value)
		case "properties":
			c.readProperties(value)
		}
	}
	if c.ids {
		c.line = append(appendValue(c.line, id), ',')
	}
	for _, value := range c.values {
		c.line = append(appendValue(c.line, value), ',')
	}
	if c.points {
		x, y := shape.position()
		c.line = append(append(c.line, x...), ',')
		c.line = append(append(c.line, y...), ',')
	}
	if len(shape.kind) > 0 {
		c.line = append(shape.appendWKT(append(c.line, '"')), '"')
	}
	return c.end()
}

// readProperties puts the values of a feature into their columns.
func (c *CSV) readProperties(object []byte) {
	next := 0 // most features have their properties in the order of the columns
	for name, value := range rawjson.Members(object) {
		at, known := next, next < len(c.values) && c.layer.Properties[next].Name == string(name)
		if !known {
			at, known = c.columns[string(name)]
		}
		if known {
			c.values[at], next = value, at+1
		}
	}
}

// Close does nothing, because every line is already written.
func (c *CSV) Close(context.Context) error { return nil }

// appendValue writes texts in quotes, so that programs can distinguish them from numbers, and null as an empty field.
func appendValue(out, value []byte) []byte {
	switch {
	case isNull(value):
		return out
	case rawjson.IsString(value) && utf8.Valid(value):
		return appendQuoted(out, rawjson.Text(value))
	case value[0] == '"', value[0] == '{', value[0] == '[':
		return appendQuoted(out, []byte(textOf(value)))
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
		out, text = append(out, '"'), after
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
