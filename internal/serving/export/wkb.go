package export

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/geo/wkb"
)

// The geometry type codes of well-known binary (WKB). A geometry with heights adds withHeights to its code.
const (
	wkbPoint = iota + 1
	wkbLineString
	wkbPolygon
	wkbMultiPoint
	wkbMultiLineString
	wkbMultiPolygon
	wkbCollection

	withHeights = 1000
	// toMulti is the difference between the code of a single type, such as Point, and that of its multi type, such as MultiPoint.
	toMulti = wkbMultiPoint - wkbPoint
)

// typeNames has the name of each geometry type, by its code.
var typeNames = []string{
	"", "Point", "LineString", "Polygon", "MultiPoint", "MultiLineString", "MultiPolygon", "GeometryCollection",
}

// commonType returns the narrowest type of a column that holds geometries of two types. Single geometries can be promoted
// to their multi type.
func commonType(a, b string) string {
	single := strings.TrimPrefix(a, "Multi")
	switch {
	case a == b:
		return a
	case single == strings.TrimPrefix(b, "Multi"):
		return "Multi" + single
	}
	return "Geometry"
}

// shape is a geometry in ISO well-known binary. It is converted straight from the GeoJSON text, because decoding the
// coordinates into slices would dominate the time needed to write a file. Each call of shape.read overwrites it.
type shape struct {
	wkb  []byte
	kind uint32
	// `high` means that every position has a height. The height is NaN where the GeoJSON position had none.
	high  bool
	bound orb.Bound

	multi     bool // the layer has a multi type, such as MultiPolygon
	sawHeight bool
	malformed bool
}

func newShape(layer Layer) *shape {
	return &shape{multi: strings.HasPrefix(strings.ToUpper(layer.GeometryType), "MULTI")}
}

// nowhere returns the bounding box of an empty geometry. Min is +Inf and Max is -Inf, so extending this box by another
// box b yields b.
func nowhere() orb.Bound {
	return orb.Bound{Min: orb.Point{math.Inf(1), math.Inf(1)}, Max: orb.Point{math.Inf(-1), math.Inf(-1)}}
}

// read converts g to WKB, and stores the result in s. If g is invalid, the error wraps wkb.ErrMalformed.
func (s *shape) read(g geometry) error {
	s.write(g, false)
	if s.sawHeight { // all parts of a geometry must have the same dimensions
		s.write(g, true)
	}
	if s.malformed {
		return fmt.Errorf("%w: it is not a GeoJSON geometry", wkb.ErrMalformed)
	}
	return nil
}

func (s *shape) write(g geometry, high bool) {
	*s = shape{wkb: s.wkb[:0], kind: g.code(), high: high, bound: nowhere(), multi: s.multi}
	if s.multi && s.kind <= wkbPolygon { // GeoJSON files mix single and multi types
		s.kind += toMulti
		s.header(s.kind)
		s.wkb = binary.LittleEndian.AppendUint32(s.wkb, 1)
	}
	s.geometry(g)
}

// code returns the code of a geometry's type, or 0 if there is no such type.
func (g geometry) code() uint32 { return uint32(max(0, slices.Index(typeNames, string(g.kind)))) }

func (s *shape) geometry(g geometry) {
	kind := g.code()
	if kind == 0 {
		s.malformed = true
		return
	}
	if kind != wkbCollection {
		s.coordinates(kind, g.coordinates)
		return
	}
	s.header(kind)
	s.list(g.geometries, func(part []byte) { s.geometry(geometryOf(part)) })
}

func (s *shape) coordinates(kind uint32, text []byte) {
	s.header(kind)
	switch kind {
	case wkbPoint:
		s.position(text)
	case wkbLineString:
		s.list(text, s.position)
	case wkbPolygon:
		s.list(text, func(ring []byte) { s.list(ring, s.position) })
	default:
		s.list(text, func(part []byte) { s.coordinates(kind-toMulti, part) })
	}
}

func (s *shape) header(kind uint32) {
	const littleEndian = 1
	if s.high {
		kind += withHeights
	}
	s.wkb = binary.LittleEndian.AppendUint32(append(s.wkb, littleEndian), kind)
}

// list writes the length of an array, and then its elements.
func (s *shape) list(array []byte, write func(element []byte)) {
	s.expectArray(array)
	at := len(s.wkb)
	s.wkb = append(s.wkb, 0, 0, 0, 0)
	var count uint32
	for element := range rawjson.Elements(array) {
		write(element)
		count++
	}
	binary.LittleEndian.PutUint32(s.wkb[at:], count)
}

func (s *shape) expectArray(value []byte) {
	if !rawjson.IsNull(value) && value[0] != '[' {
		s.malformed = true
	}
}

// position writes the two or three coordinates of a position. The coordinates of an empty point are NaN.
func (s *shape) position(array []byte) {
	s.expectArray(array)
	numbers := [3]float64{math.NaN(), math.NaN(), math.NaN()}
	count := 0
	for text := range rawjson.Elements(array) {
		if count == len(numbers) {
			break
		}
		number, err := strconv.ParseFloat(string(text), 64)
		s.malformed = s.malformed || err != nil
		numbers[count] = number
		count++
	}
	if count >= 2 {
		s.bound = extended(s.bound, orb.Point{numbers[0], numbers[1]}.Bound())
	}
	s.sawHeight = s.sawHeight || count > 2
	size := 2
	if s.high {
		size = 3
	}
	for _, number := range numbers[:size] {
		s.wkb = binary.LittleEndian.AppendUint64(s.wkb, math.Float64bits(number))
	}
}

// extended returns the bounding box around a and b. Either may be the empty box that nowhere returns.
func extended(a, b orb.Bound) orb.Bound {
	return orb.Bound{
		Min: orb.Point{min(a.Min[0], b.Min[0]), min(a.Min[1], b.Min[1])},
		Max: orb.Point{max(a.Max[0], b.Max[0]), max(a.Max[1], b.Max[1])},
	}
}
