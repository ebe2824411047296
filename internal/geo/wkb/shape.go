package wkb

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
)

const (
	// toMulti is the difference between a single type, such as Point, and its multi type, such as MultiPoint.
	toMulti = multiPoint - point
	// withHeights is added to the type of a geometry that has heights.
	withHeights = 1000
)

var errNoGeometry = fmt.Errorf("%w: it is not a GeoJSON geometry", ErrMalformed)

// typeNames has the name of each type in GeoJSON, by its kind.
var typeNames = []string{
	"", "Point", "LineString", "Polygon", "MultiPoint", "MultiLineString", "MultiPolygon", "GeometryCollection",
}

// kindOf returns the type for a name in GeoJSON, or 0.
func kindOf(name string) kind { return kind(max(0, slices.Index(typeNames, name))) }

// Object has the members of a GeoJSON geometry object, as slices of its compact text.
type Object struct{ Type, Coordinates, Geometries []byte }

// ObjectOf finds the members in valid, compact JSON.
func ObjectOf(text []byte) (o Object) {
	for name, value := range rawjson.Members(text) {
		switch string(name) {
		case "type":
			o.Type = rawjson.Plain(value)
		case "coordinates":
			o.Coordinates = value
		case "geometries":
			o.Geometries = value
		}
	}
	return o
}

// Shape is a geometry in ISO well-known binary. It is converted straight from the GeoJSON text, because decoding the
// coordinates into slices would dominate the time needed to write a download. Each call of Read overwrites it.
type Shape struct {
	// Multi makes Read promote single geometries to their multi type.
	Multi bool

	WKB []byte
	// Type is the name of the type in GeoJSON.
	Type string
	// HasZ means that every position has a height. The height is NaN where the GeoJSON position had none.
	HasZ  bool
	Bound orb.Bound

	// imported selects the rules of FromGeoJSON. They differ from those of Read, and imported data depends on them.
	imported  bool
	sawHeight bool
	malformed bool
}

// Read converts a geometry, and stores the result in s. The error wraps ErrMalformed.
func (s *Shape) Read(o Object) error {
	s.write(o, false)
	if s.sawHeight { // all parts of a geometry must have the same dimensions
		s.write(o, true)
	}
	if s.malformed {
		return errNoGeometry
	}
	return nil
}

// Code returns the number of the type, which includes the dimensions. Call it after Read has succeeded.
func (s *Shape) Code() uint32 { return binary.LittleEndian.Uint32(s.WKB[1:]) }

func (s *Shape) write(o Object, hasZ bool) {
	*s = Shape{Multi: s.Multi, WKB: s.WKB[:0], HasZ: hasZ, Bound: EmptyBound()}
	k := kindOf(string(o.Type))
	if s.Multi && k <= polygon { // GeoJSON files mix single and multi types
		k += toMulti
		s.header(k)
		s.WKB = binary.LittleEndian.AppendUint32(s.WKB, 1)
	}
	s.Type = typeNames[k]
	s.geometry(o)
}

func (s *Shape) geometry(o Object) {
	k := kindOf(string(o.Type))
	switch k {
	case 0:
		s.malformed = true
	case collection:
		s.header(k)
		s.list(o.Geometries, func(part []byte) { s.geometry(ObjectOf(part)) })
	default:
		s.coordinates(k, o.Coordinates)
	}
}

func (s *Shape) coordinates(k kind, text []byte) {
	if s.imported {
		s.HasZ = k <= polygon && startsWithHeight(text, int(k-point))
	}
	s.header(k)
	switch k {
	case point:
		s.position(text)
	case lineString:
		s.list(text, s.position)
	case polygon:
		s.list(text, func(ring []byte) { s.list(ring, s.position) })
	default:
		s.list(text, func(part []byte) { s.coordinates(k-toMulti, part) })
	}
}

// startsWithHeight reports whether the first position, which is inside `depth` arrays, has a height.
func startsWithHeight(array []byte, depth int) bool {
	count := 0
	for element := range rawjson.Elements(array) {
		if depth > 0 {
			return startsWithHeight(element, depth-1)
		}
		count++
	}
	return count > 2
}

func (s *Shape) header(k kind) {
	const littleEndian = 1
	if s.HasZ {
		k += withHeights
	}
	s.WKB = binary.LittleEndian.AppendUint32(append(s.WKB, littleEndian), uint32(k))
}

// list writes the length of an array, and then its elements.
func (s *Shape) list(array []byte, write func(element []byte)) {
	s.expectArray(array)
	at := len(s.WKB)
	s.WKB = append(s.WKB, 0, 0, 0, 0)
	var count uint32
	for element := range rawjson.Elements(array) {
		write(element)
		count++
	}
	binary.LittleEndian.PutUint32(s.WKB[at:], count)
}

func (s *Shape) expectArray(value []byte) {
	if !rawjson.IsNull(value) && value[0] != '[' {
		s.malformed = true
	}
}

// position writes the two or three coordinates of a position. The coordinates of an empty point are NaN.
func (s *Shape) position(array []byte) {
	s.expectArray(array)
	numbers := [3]float64{math.NaN(), math.NaN(), math.NaN()}
	count := 0
	for text := range rawjson.Elements(array) {
		number, err := strconv.ParseFloat(string(text), 64)
		if count < len(numbers) {
			numbers[count] = number
		}
		switch {
		case err == nil:
		case s.imported:
			s.malformed = s.malformed || !rawjson.IsNull(text)
		case count < len(numbers):
			s.malformed = true
		}
		count++
	}
	if count >= 2 {
		s.Bound = Union(s.Bound, orb.Point{numbers[0], numbers[1]}.Bound())
	} else if s.imported {
		numbers[0] = math.NaN()
	}
	s.sawHeight = s.sawHeight || count > 2
	for _, number := range numbers[:2+btoi(s.HasZ)] {
		s.WKB = binary.LittleEndian.AppendUint64(s.WKB, math.Float64bits(number))
	}
}
