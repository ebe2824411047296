package export

import (
	"bytes"
	"unicode"

	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/geo/wkb"
)

// pointCoordinates returns the first two coordinates of a point, and nothing for other geometries.
func pointCoordinates(g wkb.Object) (x, y []byte) {
	if string(g.Type) != "Point" {
		return nil, nil
	}
	for number := range rawjson.Elements(g.Coordinates) {
		if x != nil {
			return x, number
		}
		x = number
	}
	return x, nil
}

// positionDepth returns the number of arrays around a position.
func positionDepth(g wkb.Object) int {
	switch string(g.Type) {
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
func appendWKT(out []byte, g wkb.Object) []byte {
	for _, letter := range g.Type {
		out = append(out, byte(unicode.ToUpper(rune(letter))))
	}
	if string(g.Type) == "GeometryCollection" {
		separator := " ("
		end := " EMPTY"
		for part := range rawjson.Elements(g.Geometries) {
			out = appendWKT(append(out, separator...), wkb.ObjectOf(part))
			separator = ","
			end = ")"
		}
		return append(out, end...)
	}
	if !bytes.ContainsAny(g.Coordinates, "0123456789") {
		return append(out, " EMPTY"...)
	}
	position, _, _ := bytes.Cut(bytes.TrimLeft(g.Coordinates, "["), []byte("]"))
	if bytes.Count(position, []byte(",")) > 1 {
		out = append(out, " Z"...)
	}
	out = append(out, ' ')
	bare := string(g.Type) != "Point" && string(g.Type) != "MultiPoint" // only in these types each position has its own parentheses
	level := 0
	positions := positionDepth(g)
	for rest := g.Coordinates; len(rest) > 0; rest = rest[1:] {
		switch {
		case rest[0] == '[' && level == positions:
			end := bytes.IndexByte(rest, ']')
			out = appendPosition(out, rest[1:end], bare)
			rest = rest[end:]
		case rest[0] == '[':
			out = append(out, '(')
			level++
		case rest[0] == ']':
			out = append(out, ')')
			level--
		default:
			out = append(out, rest[0])
		}
	}
	return out
}

// appendPosition adds numbers with spaces instead of commas between them. Unless it is bare, it has parentheses.
func appendPosition(out, numbers []byte, bare bool) []byte {
	if !bare {
		return append(appendPosition(append(out, '('), numbers, true), ')')
	}
	out = append(out, numbers...)
	for rest := out[len(out)-len(numbers):]; ; {
		comma := bytes.IndexByte(rest, ',')
		if comma < 0 {
			return out
		}
		rest[comma] = ' '
		rest = rest[comma+1:]
	}
}
