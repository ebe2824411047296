package export

import (
	"bytes"
	"unicode"

	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
)

// geometry has the members of a GeoJSON geometry object, as slices of its compact text.
type geometry struct{ kind, coordinates, geometries []byte }

func geometryOf(object []byte) (g geometry) {
	for name, value := range rawjson.Members(object) {
		switch string(name) {
		case "type":
			g.kind = rawjson.Plain(value)
		case "coordinates":
			g.coordinates = value
		case "geometries":
			g.geometries = value
		}
	}
	return g
}

// position returns the first two coordinates of a point, and nothing for other geometries.
func (g geometry) position() (x, y []byte) {
	if string(g.kind) != "Point" {
		return nil, nil
	}
	for number := range rawjson.Elements(g.coordinates) {
		if x != nil {
			return x, number
		}
		x = number
	}
	return x, nil
}

// depth returns the number of arrays around a position.
func (g geometry) depth() int {
	switch string(g.kind) {
	case "Point":
		return 0
	case "Polygon", "MultiLineString":
		return 2
	case "MultiPolygon":
		return 3
	}
	return 1
}

// appendWKT writes well-known text (OGC 06-103r4) without changing the numbers.
func (g geometry) appendWKT(out []byte) []byte {
	for _, letter := range g.kind {
		out = append(out, byte(unicode.ToUpper(rune(letter))))
	}
	if string(g.kind) == "GeometryCollection" {
		separator, end := " (", " EMPTY"
		for part := range rawjson.Elements(g.geometries) {
			out = geometryOf(part).appendWKT(append(out, separator...))
			separator, end = ",", ")"
		}
		return append(out, end...)
	}
	if !bytes.ContainsAny(g.coordinates, "0123456789") {
		return append(out, " EMPTY"...)
	}
	position, _, _ := bytes.Cut(bytes.TrimLeft(g.coordinates, "["), []byte("]"))
	if bytes.Count(position, []byte(",")) > 1 {
		out = append(out, " Z"...)
	}
	out = append(out, ' ')
	level, positions := 0, g.depth()
	bare := string(g.kind) != "Point" && string(g.kind) != "MultiPoint" // only in these types each position has its own parentheses
	for _, c := range g.coordinates {
		switch c {
		case '[':
			if level < positions || !bare {
				out = append(out, '(')
			}
			level++
		case ']':
			level--
			if level < positions || !bare {
				out = append(out, ')')
			}
		case ',':
			if level > positions {
				c = ' '
			}
			out = append(out, c)
		default:
			out = append(out, c)
		}
	}
	return out
}
