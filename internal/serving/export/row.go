package export

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/geo/wkb"
)

var errNoFeature = errors.New("a source handed out what is no feature")

// row holds the id, geometry and properties of one feature, as slices of the feature's JSON without whitespace. The
// slices are valid until the next call of row.read.
type row struct {
	id       []byte
	geometry wkb.Object
	// `values` has one element for each of layer.Properties. An element is nil if the feature lacks that property.
	values [][]byte

	layer     Layer
	columns   map[string]int // the positions of the properties
	compacted bytes.Buffer
}

func newRow(layer Layer) *row {
	r := &row{layer: layer, values: make([][]byte, len(layer.Properties)), columns: map[string]int{}}
	for i, p := range layer.Properties {
		r.columns[p.Name] = i
	}
	return r
}

// newShape returns the buffer for the geometries of a layer.
func newShape(layer Layer) *wkb.Shape {
	return &wkb.Shape{Multi: strings.HasPrefix(strings.ToUpper(layer.GeometryType), "MULTI")}
}

// read parses a GeoJSON Feature object into r.
func (r *row) read(text []byte) error {
	if !r.layer.Compact {
		r.compacted.Reset()
		if err := json.Compact(&r.compacted, text); err != nil {
			return fmt.Errorf("%w: %w", errNoFeature, err)
		}
		text = r.compacted.Bytes()
	}
	if !bytes.HasPrefix(text, []byte("{")) {
		return errNoFeature
	}
	r.id = nil
	r.geometry = wkb.Object{}
	clear(r.values)
	for name, value := range rawjson.Members(text) {
		switch string(name) {
		case "id":
			r.id = value
		case "geometry":
			r.geometry = wkb.ObjectOf(value)
		case "properties":
			r.readProperties(value)
		}
	}
	return nil
}

// readProperties puts the values of a feature into their columns.
func (r *row) readProperties(object []byte) {
	next := 0 // most features have their properties in the order of the columns
	for name, value := range rawjson.Members(object) {
		at := next
		known := next < len(r.values) && r.layer.Properties[next].Name == string(name)
		if !known {
			at, known = r.columns[string(name)]
		}
		if known {
			r.values[at] = value
			next = at + 1
		}
	}
}

// textOf returns the content of a string, or the JSON of any other value, in valid UTF-8.
func textOf(value []byte) []byte {
	text := rawjson.Plain(value)
	if !utf8.Valid(text) {
		return []byte(string(bytes.Runes(text))) // each invalid byte becomes U+FFFD
	}
	return text
}
