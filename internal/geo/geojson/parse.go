// Package geojson reads, converts and repairs GeoJSON geometries. They stay text, so that numbers keep their digits and
// positions their heights. The text is always valid JSON without spaces.
package geojson

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
)

// maxCollectionDepth limits how deep GeometryCollections can be nested.
const maxCollectionDepth = 16

var (
	errCoordinates = errors.New("coordinates are not those of its type")
	errString      = fmt.Errorf("%w: a coordinate is a string, not a number", errCoordinates)
	// ErrEmpty is the error for the form in which ST_AsGeoJSON writes an empty point.
	ErrEmpty = errors.New("a point without coordinates")
)

// Parse reads a geometry object of compact JSON. It ignores heights, because geometries are only compared by
// longitude and latitude.
func Parse(object []byte) (orb.Geometry, error) { return parseNested(object, 0) }

func parseNested(object []byte, depth int) (orb.Geometry, error) {
	if object[0] != '{' {
		return nil, errors.New("neither an object nor null")
	}
	kind, coordinates, geometries := geometryMembers(object)
	if string(kind) == `"GeometryCollection"` {
		return parseCollection(geometries, depth)
	}
	return parseCoordinates(kind, coordinates)
}

// geometryMembers returns the members of a geometry object that this package reads. Those that are missing are nil.
func geometryMembers(object []byte) (kind, coordinates, geometries []byte) {
	// In the usual form the coordinates come last, so that their end needs no search through the brackets.
	if rest, usual := bytes.CutPrefix(object, []byte(`{"type":`)); usual {
		end := rawjson.Skip(rest, 0)
		if last, usual := bytes.CutPrefix(rest[end:], []byte(`,"coordinates":`)); usual && bytes.IndexByte(last, '"') < 0 {
			return rest[:end], last[:len(last)-1], nil
		}
	}
	for key, value := range rawjson.Members(object) {
		switch string(key) {
		case "type":
			kind = value
		case "coordinates":
			coordinates = value
		case "geometries":
			geometries = value
		}
	}
	return kind, coordinates, geometries
}

func parseCollection(list []byte, depth int) (orb.Geometry, error) {
	if len(list) == 0 || list[0] != '[' {
		return nil, errors.New("a GeometryCollection without an array \"geometries\"")
	}
	if depth == maxCollectionDepth {
		return nil, fmt.Errorf("more than %d GeometryCollections inside each other", maxCollectionDepth)
	}
	collection := orb.Collection{}
	for part := range rawjson.Elements(list) {
		geometry, err := parseNested(part, depth+1)
		if err != nil {
			return nil, err
		}
		collection = append(collection, geometry)
	}
	return collection, nil
}

func parseCoordinates(kind, coordinates []byte) (orb.Geometry, error) {
	p := parser{text: coordinates}
	var geometry orb.Geometry
	switch string(kind) {
	case `"Point"`:
		if string(coordinates) == "[]" {
			return nil, ErrEmpty
		}
		geometry = p.position()
	case `"MultiPoint"`:
		geometry = orb.MultiPoint(p.positions())
	case `"LineString"`:
		geometry = p.line()
	case `"MultiLineString"`:
		geometry = orb.MultiLineString(list(&p, p.line))
	case `"Polygon"`:
		geometry = p.polygon()
	case `"MultiPolygon"`:
		geometry = orb.MultiPolygon(list(&p, p.polygon))
	default:
		return nil, fmt.Errorf("unknown type %s", DescribeType(kind))
	}
	if p.err != nil {
		return nil, p.err
	}
	return geometry, nil
}

// parser reads coordinates in one pass. After its first error it reads nothing more.
type parser struct {
	text   []byte
	at     int
	points []orb.Point // the memory of all lines and rings
	err    error
}

func (p *parser) fail(err error) {
	if p.err == nil {
		p.err = err
	}
}

// open enters an array, and reports whether it has an element.
func (p *parser) open() bool {
	if p.at == len(p.text) || p.text[p.at] != '[' {
		p.fail(errCoordinates)
		return false
	}
	p.at++
	if p.text[p.at] == ']' {
		p.at++
		return false
	}
	return true
}

// next passes the comma or the bracket after an element, and reports whether another one follows.
func (p *parser) next() bool {
	if p.err != nil {
		return false
	}
	p.at++
	return p.text[p.at-1] == ','
}

func (p *parser) position() (point orb.Point) {
	count := 0
	for more := p.open(); more; more = p.next() {
		if value := p.number(); count < len(point) {
			point[count] = value
		}
		count++
	}
	if count < len(point) {
		p.fail(errCoordinates)
	}
	return point
}

// number reads a coordinate. Up to 15 digits and their power of ten are exact in a float64, so that one division gives
// the same as strconv, in less than half of the time.
func (p *parser) number() float64 {
	const exactDigits = 15
	text := p.text[p.at:]
	if !rawjson.IsNumber(text) {
		if rawjson.IsString(text) {
			p.fail(errString)
		}
		p.fail(errCoordinates)
		return 0
	}
	end := 0
	sign := 1.0
	if text[0] == '-' {
		end = 1
		sign = -1
	}
	mantissa := int64(0)
	scale := int64(1)
	digits := 0
	for ; text[end]-'0' <= 9; end++ {
		mantissa = mantissa*10 + int64(text[end]-'0')
		digits++
	}
	if text[end] == '.' {
		for end++; text[end]-'0' <= 9; end++ {
			mantissa = mantissa*10 + int64(text[end]-'0')
			scale *= 10
			digits++
		}
	}
	if digits <= exactDigits && text[end] != 'e' && text[end] != 'E' {
		p.at += end
		return sign * float64(mantissa) / float64(scale)
	}
	end = rawjson.Skip(text, end)
	p.at += end
	value, err := strconv.ParseFloat(string(text[:end]), 64)
	if err != nil {
		p.fail(fmt.Errorf("%w: a number is out of range", errCoordinates))
	}
	return value
}

func (p *parser) positions() []orb.Point {
	if p.points == nil {
		p.points = make([]orb.Point, 0, bytes.Count(p.text, []byte("[")))
	}
	first := len(p.points)
	for more := p.open(); more; more = p.next() {
		p.points = append(p.points, p.position())
	}
	return slices.Clip(p.points[first:])
}

func (p *parser) line() orb.LineString {
	points := p.positions()
	if len(points) == 1 {
		p.fail(fmt.Errorf("%w: a line of one position", errCoordinates))
	}
	return points
}

// minRing is the least number of positions of a ring, whose last one equals the first.
const minRing = 4

func (p *parser) ring() orb.Ring {
	points := p.positions()
	if len(points) < minRing || points[0] != points[len(points)-1] {
		p.fail(fmt.Errorf("%w: a ring that is not closed or has fewer than four positions", errCoordinates))
	}
	return points
}

func (p *parser) polygon() orb.Polygon { return list(p, p.ring) }

func list[T any](p *parser, item func() T) []T {
	var items []T
	for more := p.open(); more; more = p.next() {
		items = append(items, item())
	}
	return items
}

// typeWord matches what people and programs write for the type of a GeoJSON object.
var typeWord = lazyregexp.New(`(?i)^"(multi|geometry|feature|circular|compound|curve)?[ _]?(point|line|string|linestring|polygon|collection|curve|surface|circle|topology|feature)s?"$`)

// DescribeType returns the value of a member "type" for a message. In other JSON that member has data, such as the kind
// of a shop, so only the names of types are quoted.
func DescribeType(value []byte) string {
	if len(value) == 0 || typeWord().Match(value) {
		return rawjson.Shorten(value)
	}
	return "(not a name of GeoJSON)"
}
