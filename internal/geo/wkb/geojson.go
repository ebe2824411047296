package wkb

import (
	"encoding/binary"
	"math"
	"math/bits"
	"strconv"
)

// Options say how to write coordinates.
type Options struct {
	// Transform converts an easting and a northing to another reference system. If it is nil, they are not changed.
	Transform func(x, y float64) (float64, float64)
	// Turn is by how much an easting grows on one way round the earth. A geometry that was transformed and is wholly beyond the
	// antimeridian is moved back to the map. If Turn is 0, it stays there.
	Turn float64
	// Replace may return other GeoJSON for a geometry whose transformed eastings span `width`. It may be nil, and return nil.
	Replace func(geometry []byte, width float64) []byte
	// NorthFirst writes northing or latitude before easting or longitude.
	NorthFirst bool
	// KeepEmptyMembers does not leave out the empty points of a collection or a MultiPoint, so the result is no valid GeoJSON.
	// Indexes that 0.7.0 could build have to stay as they are.
	KeepEmptyMembers bool
}

// AppendGeoJSON adds a geometry as a GeoJSON geometry object. An empty point, which GeoJSON cannot show, becomes
// null, and is left out of a collection. The error wraps ErrMalformed; the caller must then discard the output.
func AppendGeoJSON(out, geometry []byte, o Options) ([]byte, error) {
	w := writer{rest: geometry, options: o, out: out, west: math.Inf(1), east: math.Inf(-1)}
	w.geometry(0)
	if w.curved { // convert curves to lines and begin again
		lines, err := linear(geometry)
		if err != nil {
			return out, err
		}
		return AppendGeoJSON(out, lines, o)
	}
	if o.Replace != nil && w.err == nil {
		if replacement := o.Replace(geometry, w.east-w.west); replacement != nil {
			return append(out, replacement...), nil
		}
	}
	half := o.Turn / 2
	eastOfMap := w.west > half && w.east < 3*half
	westOfMap := w.east < -half && w.west > -3*half
	if half > 0 && (eastOfMap || westOfMap) {
		back := math.Copysign(o.Turn, w.west)
		there := o.Transform
		o.Turn = 0
		o.Transform = func(x, y float64) (float64, float64) {
			x, y = there(x, y)
			return x - back, y
		}
		return AppendGeoJSON(out, geometry, o)
	}
	if w.err == nil && len(w.rest) > 0 {
		w.fail("%d bytes after its end", len(w.rest))
	}
	return w.out, w.err
}

// writer reads well-known binary and writes GeoJSON.
type writer struct {
	reader

	options    Options
	out        []byte
	west, east float64 // of the transformed positions
}

func (w *writer) geometry(depth int) {
	h := w.header()
	if w.err != nil {
		return
	}
	if depth > maxDepth {
		w.fail("more than %d collections inside each other", maxDepth)
		return
	}
	if h.kind == collection {
		w.open("GeometryCollection", `,"geometries":[`)
		w.members(func() { w.geometry(depth + 1) })
		w.out = append(w.out, "]}"...)
		return
	}
	w.simple(h)
}

// simple writes any geometry except a GeometryCollection.
func (w *writer) simple(h header) {
	name := h.kind.geoJSON()
	if name == "" {
		w.curved = w.curved || h.kind.isCurved()
		w.fail("type %d has no GeoJSON form", h.kind)
		return
	}
	if h.kind == point {
		w.point(h)
		return
	}
	w.open(name, `,"coordinates":`)
	switch h.kind {
	case lineString:
		w.positions(h)
	case polygon, triangle:
		w.rings(h)
	default:
		w.parts()
	}
	w.out = append(w.out, '}')
}

func (k kind) geoJSON() string {
	switch k {
	case point:
		return "Point"
	case lineString:
		return "LineString"
	case polygon, triangle:
		return "Polygon"
	case multiPoint:
		return "MultiPoint"
	case multiLineString:
		return "MultiLineString"
	case multiPolygon, polyhedralSurface, tin:
		return "MultiPolygon"
	}
	return ""
}

func (w *writer) open(name, member string) {
	w.out = append(w.out, `{"type":"`...)
	w.out = append(w.out, name...)
	w.out = append(w.out, '"')
	w.out = append(w.out, member...)
}

// point writes a Point object, or null for the empty one, whose coordinates are NaN.
func (w *writer) point(h header) {
	x, y, z := w.position(h)
	if math.IsNaN(x) || math.IsNaN(y) {
		w.out = append(w.out, "null"...)
		return
	}
	w.open("Point", `,"coordinates":`)
	w.write(h, x, y, z)
	w.out = append(w.out, '}')
}

// parts writes the coordinates of the parts of a multi-geometry.
func (w *writer) parts() {
	w.out = append(w.out, '[')
	w.members(func() {
		h := w.header()
		switch h.kind {
		case point:
			x, y, z := w.position(h)
			w.write(h, x, y, z)
		case lineString:
			w.positions(h)
		case polygon, triangle:
			w.rings(h)
		default:
			w.fail("type %d inside a multi-geometry", h.kind)
		}
	})
	w.out = append(w.out, ']')
}

// rings writes the outer ring counterclockwise and holes clockwise (RFC 7946, 3.1.6).
func (w *writer) rings(h header) {
	w.out = append(w.out, '[')
	outer := true
	w.each(w.count(4), func() {
		if w.isCounterclockwise(h) == outer {
			w.positions(h)
		} else {
			w.reversed(h)
		}
		outer = false
	})
	w.out = append(w.out, ']')
}

// isCounterclockwise looks ahead at the next ring without reading it.
func (w *writer) isCounterclockwise(h header) bool {
	if len(w.rest) < 4 {
		return true // the error is found when the ring is read
	}
	size := 8 * h.dimensions
	n := int64(w.order.Uint32(w.rest))
	ring := w.rest[4:]
	if n < 3 || n*int64(size) > int64(len(ring)) {
		return true
	}
	at := func(i int64) (x, y float64) {
		b := ring[i*int64(size):]
		return math.Float64frombits(w.order.Uint64(b)), math.Float64frombits(w.order.Uint64(b[8:]))
	}
	// Coordinates relative to the first position keep the precision if the numbers are large.
	x0, y0 := at(0)
	area := 0.0
	px := 0.0
	py := 0.0
	for i := int64(1); i < n; i++ {
		x, y := at(i)
		x -= x0
		y -= y0
		area += px*y - x*py
		px = x
		py = y
	}
	return !(area < 0)
}

// reversed writes positions from the last to the first.
func (w *writer) reversed(h header) {
	w.out = append(w.out, '[')
	size := 8 * h.dimensions
	n := w.count(size)
	ring := w.take(n * size)
	for i := n - 1; i >= 0 && w.err == nil; i-- {
		if i < n-1 {
			w.out = append(w.out, ',')
		}
		one := reader{rest: ring[i*size:], order: w.order}
		x, y, z := one.position(h)
		w.write(h, x, y, z)
	}
	w.out = append(w.out, ']')
}

func (w *writer) positions(h header) {
	w.out = append(w.out, '[')
	n := w.count(8 * h.dimensions)
	for i := range n {
		if i > 0 {
			w.out = append(w.out, ',')
		}
		x, y, z := w.position(h)
		w.write(h, x, y, z)
	}
	w.out = append(w.out, ']')
}

// members writes the members of a collection or a multi-geometry.
func (w *writer) members(member func()) {
	begin := len(w.out)
	for range w.count(5) {
		if !w.options.KeepEmptyMembers && w.skipEmptyPoint() {
			continue
		}
		if len(w.out) > begin {
			w.out = append(w.out, ',')
		}
		member()
		if w.err != nil {
			return
		}
	}
}

// skipEmptyPoint reads the next geometry only if it is an empty point.
func (w *writer) skipEmptyPoint() bool {
	ahead := w.reader
	h := ahead.header()
	if h.kind != point {
		return false
	}
	x, y, _ := ahead.position(h)
	empty := ahead.err == nil && math.IsNaN(x) && math.IsNaN(y)
	if empty {
		w.reader = ahead
	}
	return empty
}

func (w *writer) each(n int, item func()) {
	for i := range n {
		if i > 0 {
			w.out = append(w.out, ',')
		}
		item()
		if w.err != nil {
			return
		}
	}
}

func (w *writer) write(h header, x, y, z float64) {
	if w.options.Transform != nil {
		east, north := w.options.Transform(x, y)
		if math.IsNaN(east-north) && !math.IsNaN(x-y) {
			w.fail("its CRS has no known conversion at the position [%g, %g]", x, y)
		}
		x = east
		y = north
		w.west = min(w.west, x)
		w.east = max(w.east, x)
	}
	if w.options.NorthFirst {
		x, y = y, x
	}
	w.out = AppendNumber(append(w.out, '['), x)
	w.out = AppendNumber(append(w.out, ','), y)
	if h.hasZ {
		w.out = AppendNumber(append(w.out, ','), z)
	}
	w.out = append(w.out, ']')
	if math.IsNaN(x-x) || math.IsNaN(y-y) || (h.hasZ && math.IsNaN(z-z)) { // JSON has no such numbers
		w.fail("a coordinate is not finite")
	}
}

const (
	decimals = 1e9
	// exact is the limit below which a number times decimals fits into the 53 bits of a float64.
	exact = 9e6
)

// AppendNumber adds a coordinate, rounded to nine decimals as in ST_AsGeoJSON. In degrees that is a tenth of a
// millimetre.
func AppendNumber(out []byte, v float64) []byte {
	if !(math.Abs(v) < exact) {
		return strconv.AppendFloat(out, v, 'f', -1, 64)
	}
	scaled := int64(math.Round(v * decimals))
	if scaled < 0 {
		out = append(out, '-')
		scaled = -scaled
	}
	out = strconv.AppendInt(out, scaled/decimals, 10)
	fraction := scaled % decimals
	if fraction == 0 {
		return out
	}
	// The last eight digits are made side by side in the bytes of one word: it is split into two numbers of four digits,
	// those into pairs, and those into digits. The multiplications and shifts divide by 100 and by 10.
	rest := uint64(fraction) % 1e8
	fours := rest/1e4 | rest%1e4<<32
	hundreds := fours * 10486 >> 20 & 0x7f_0000007f
	pairs := hundreds | (fours-100*hundreds)<<16
	tens := pairs * 103 >> 10 & 0x000f_000f_000f_000f
	digits := tens | (pairs-10*tens)<<8
	out = binary.LittleEndian.AppendUint64(append(out, '.', byte('0'+fraction/1e8)), digits|0x30303030_30303030)
	return out[:len(out)-bits.LeadingZeros64(digits)/8] // without the zeros at the end
}
