package wkb

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"strconv"
	"strings"
)

// FromWKT converts well-known text to well-known binary. It reads the forms that PostGIS, GDAL, GEOS and people write: with
// heights and measures, with and without their letters, empty geometries, and both forms of MULTIPOINT. The error wraps
// ErrMalformed.
func FromWKT(text string) ([]byte, error) {
	p := &wktReader{rest: text}
	out := p.geometry(make([]byte, 0, len(text)), 0, 0)
	if p.err == nil && p.next() != "" {
		p.fail("%.20q stands after its end", p.next())
	}
	return out, p.err
}

// wktReader reads well-known text token by token. After an error, err is set.
type wktReader struct {
	rest string
	err  error
}

func (p *wktReader) fail(format string, args ...any) {
	if p.err == nil {
		p.err = fmt.Errorf("%w: "+format, append([]any{ErrMalformed}, args...)...)
	}
	p.rest = ""
}

// next returns the next token without taking it: a word, a number, a parenthesis or a comma. It is empty at the end.
func (p *wktReader) next() string {
	// Sets of bytes, as bits. The functions of package strings would build them anew for each token.
	const spaces uint64 = 1<<' ' | 1<<'\t' | 1<<'\r' | 1<<'\n'
	const delimiters = spaces | 1<<'(' | 1<<')' | 1<<','
	rest := p.rest
	end := 0
	for rest != "" && spaces>>rest[0]&1 != 0 {
		rest = rest[1:]
	}
	for end < len(rest) && (rest[end] > ',' || delimiters>>rest[end]&1 == 0) {
		end++
	}
	p.rest = rest
	return rest[:min(max(end, 1), len(rest))]
}

func (p *wktReader) take() string {
	token := p.next()
	p.rest = p.rest[len(token):]
	return token
}

func (p *wktReader) expect(sign string) {
	if token := p.take(); token != sign {
		p.fail("%q is expected, not %.20q", sign, token)
	}
}

// wktKind returns the type for a name in capital letters, or 0.
func wktKind(name string) kind {
	switch name {
	case "POINT":
		return point
	case "LINESTRING", "LINEARRING":
		return lineString
	case "POLYGON":
		return polygon
	case "MULTIPOINT":
		return multiPoint
	case "MULTILINESTRING":
		return multiLineString
	case "MULTIPOLYGON":
		return multiPolygon
	case "GEOMETRYCOLLECTION":
		return collection
	case "CIRCULARSTRING":
		return circularString
	case "COMPOUNDCURVE":
		return compoundCurve
	case "CURVEPOLYGON":
		return curvePolygon
	case "MULTICURVE":
		return multiCurve
	case "MULTISURFACE":
		return multiSurface
	case "POLYHEDRALSURFACE":
		return polyhedralSurface
	case "TIN":
		return tin
	case "TRIANGLE":
		return triangle
	}
	return 0
}

// partKind returns the type of the parts of a type if the text does not name it.
func (k kind) partKind() kind {
	switch k {
	case multiPoint:
		return point
	case multiPolygon, polyhedralSurface, multiSurface:
		return polygon
	case tin:
		return triangle
	case multiLineString, compoundCurve, curvePolygon, multiCurve:
		return lineString
	}
	return 0
}

// geometry reads a geometry with its name. A part of another geometry can be without a name; it then has the type and the
// dimensions of that one.
func (p *wktReader) geometry(out []byte, unnamed kind, depth int) []byte {
	if depth > maxDepth {
		p.fail("more than %d collections inside each other", maxDepth)
		return out
	}
	found := unnamed
	letters := ""
	if token := p.next(); token != "(" && !strings.EqualFold(token, "EMPTY") && !isNumeral(token) {
		name := strings.ToUpper(p.take())
		bare := strings.TrimRight(name, "ZM")
		found = wktKind(name)
		if found == 0 {
			found = wktKind(bare)
			letters = name[len(bare):]
		}
		if next := strings.ToUpper(p.next()); next == "Z" || next == "M" || next == "ZM" {
			letters = next
			p.take()
		}
	}
	if found == 0 {
		p.fail("there is no such type of geometry")
		return out
	}
	size := 2 + len(letters)
	code := uint32(found)
	switch letters {
	case "": // the third number is a height, and the fourth a measure
		size = p.numbersAhead()
		code += []uint32{0, 1000, 3000}[size-2]
	case "Z":
		code += 1000
	case "M":
		code += 2000
	default:
		code += 3000
	}
	out = binary.LittleEndian.AppendUint32(append(out, 1), code)
	if strings.EqualFold(p.next(), "EMPTY") {
		p.take()
		if found == point {
			for range size {
				out = binary.LittleEndian.AppendUint64(out, math.Float64bits(math.NaN()))
			}
			return out
		}
		return binary.LittleEndian.AppendUint32(out, 0)
	}
	switch found {
	case point:
		if isNumeral(p.next()) { // the older form inside MULTIPOINT
			return p.position(out, size)
		}
		p.expect("(")
		out = p.position(out, size)
		p.expect(")")
		return out
	case lineString, circularString:
		return p.list(out, func(out []byte) []byte { return p.position(out, size) })
	case polygon, triangle:
		return p.list(out, func(out []byte) []byte { return p.ring(out, size) })
	}
	return p.list(out, func(out []byte) []byte { return p.geometry(out, found.partKind(), depth+1) })
}

// list reads items in parentheses, and writes their number before them.
func (p *wktReader) list(out []byte, item func([]byte) []byte) []byte {
	p.expect("(")
	at := len(out)
	out = binary.LittleEndian.AppendUint32(out, 0)
	for count := uint32(1); p.err == nil; count++ {
		out = item(out)
		binary.LittleEndian.PutUint32(out[at:], count)
		if token := p.take(); token == ")" {
			break
		} else if token != "," {
			p.fail("a comma or a parenthesis is expected, not %.20q", token)
		}
	}
	return out
}

// ring reads a ring. People leave out its last position, which repeats the first one.
func (p *wktReader) ring(out []byte, size int) []byte {
	at := len(out)
	out = p.list(out, func(out []byte) []byte { return p.position(out, size) })
	count := binary.LittleEndian.Uint32(out[at:])
	if first := out[at+4:]; p.err == nil && count > 2 && !bytes.Equal(first[:16], first[len(first)-8*size:][:16]) {
		binary.LittleEndian.PutUint32(out[at:], count+1)
		out = append(out, first[:8*size]...)
	}
	return out
}

func (p *wktReader) position(out []byte, size int) []byte {
	for range size {
		token := p.take()
		number, err := strconv.ParseFloat(token, 64)
		if err != nil {
			p.fail("a number is expected, not %.20q", token)
		}
		out = binary.LittleEndian.AppendUint64(out, math.Float64bits(number))
	}
	return out
}

// numbersAhead returns how many numbers the next position has: 2 to 4.
func (p *wktReader) numbersAhead() int {
	ahead := wktReader{rest: p.rest}
	for ahead.next() == "(" {
		ahead.take()
	}
	count := 0
	for isNumeral(ahead.next()) {
		ahead.take()
		count++
	}
	return max(2, min(count, 4))
}

func isNumeral(token string) bool {
	if token == "" || !strings.ContainsAny(token[:1], "0123456789+-.NnIi") { // an error would cost two allocations
		return false
	}
	_, err := strconv.ParseFloat(token, 64)
	return err == nil
}
