package stored

import (
	"encoding/binary"
	"fmt"
	"math"

	"github.com/paulmach/orb"
)

// SpatiaLite's format of a geometry: a start byte, the byte order, the reference system, the bounds, a mark, the content
// of WKB without its first byte, and an end byte. Parts of collections begin with their own mark instead of a byte order
// (https://www.gaia-gis.it/gaia-sins/BLOB-Geometry.html).
const (
	liteStart  = 0x00
	liteMark   = 0x7c
	liteEntity = 0x69
	liteEnd    = 0xfe
	liteHeader = 39 // bytes before the type
	// liteTiny is added to the byte order of points in the short format, which has no bounds.
	liteTiny = 0x80
	// liteCompressed is added to types whose inner positions are stored as differences in single precision.
	liteCompressed = 1_000_000
)

func isSpatiaLite(b []byte) bool {
	if len(b) < 24 || b[0] != liteStart || b[len(b)-1] != liteEnd {
		return false
	}
	tinyPoint := b[1]&^1 == liteTiny
	fullHeader := len(b) > liteHeader && b[1] <= 1 && b[liteHeader-1] == liteMark
	return tinyPoint || fullHeader
}

// parseSpatiaLite converts a geometry from SpatiaLite's format to WKB.
func parseSpatiaLite(b []byte) (Geometry, error) {
	var order binary.ByteOrder = binary.BigEndian
	if b[1]&1 == 1 {
		order = binary.LittleEndian
	}
	body := b[:len(b)-1]
	if b[1]&liteTiny != 0 { // the kind of point, 1 to 4, is where the bounds would begin
		kinds := []uint32{1, 1001, 2001, 3001}
		kind := int(b[6]) - 1
		if kind < 0 || kind >= len(kinds) {
			return Geometry{}, fmt.Errorf("%w: a point of kind %d", ErrGeometry, b[6])
		}
		l := lite{order: order, rest: body[7:]}
		l.begin(kinds[kind])
		l.positions(1, kinds[kind], false)
		return Geometry{WKB: l.out}, l.err
	}
	at := func(i int) float64 { return math.Float64frombits(order.Uint64(b[6+8*i:])) }
	parsed := Geometry{Envelope: orb.Bound{Min: orb.Point{at(0), at(1)}, Max: orb.Point{at(2), at(3)}}}
	parsed.Bounded = !math.IsNaN(at(0) + at(1) + at(2) + at(3))
	l := lite{order: order, rest: body[liteHeader:], out: make([]byte, 0, len(b))}
	l.entity(0)
	parsed.WKB = l.out
	return parsed, l.err
}

// lite reads SpatiaLite's format and writes WKB in little endian.
type lite struct {
	order binary.ByteOrder
	rest  []byte
	out   []byte
	err   error
}

func (l *lite) fail(format string, args ...any) {
	if l.err == nil {
		l.err = fmt.Errorf("%w: "+format, append([]any{ErrGeometry}, args...)...)
	}
	l.rest = nil
}

func (l *lite) take(n int) []byte {
	if n > len(l.rest) {
		l.fail("it is cut off")
		return make([]byte, n)
	}
	taken := l.rest[:n]
	l.rest = l.rest[n:]
	return taken
}

func (l *lite) begin(kind uint32) { l.out = binary.LittleEndian.AppendUint32(append(l.out, 1), kind) }

// count copies the number of items, each of which has at least that many bytes.
func (l *lite) count(least int) int {
	n := l.order.Uint32(l.take(4))
	if l.err == nil && int64(n)*int64(least) > int64(len(l.rest)) {
		l.fail("%d items announced, %d bytes left", n, len(l.rest))
	}
	if l.err != nil {
		n = 0
	}
	l.out = binary.LittleEndian.AppendUint32(l.out, n)
	return int(n)
}

// dimensions returns how many numbers a position of a type has.
func dimensions(kind uint32) int { return 2 + []int{0, 1, 1, 2}[kind/1000%4] }

func (l *lite) entity(depth int) {
	kind := l.order.Uint32(l.take(4))
	compressed := kind > liteCompressed
	if compressed {
		kind -= liteCompressed
	}
	if kind > 3999 {
		l.fail("type %d", kind)
	}
	l.begin(kind)
	least := 8 * dimensions(kind)
	if compressed {
		least /= 2
	}
	switch kind % 1000 {
	case 1:
		l.positions(1, kind, false)
	case 2:
		l.positions(l.count(least), kind, compressed)
	case 3:
		for range l.count(4) {
			l.positions(l.count(least), kind, compressed)
		}
	case 4, 5, 6, 7:
		if depth > 0 {
			l.fail("a collection inside another one")
		}
		for range l.count(5) {
			if mark := l.take(1); l.err != nil || mark[0] != liteEntity {
				l.fail("a part of a collection without its mark")
				return
			}
			l.entity(depth + 1)
		}
	default:
		l.fail("type %d", kind)
	}
}

// positions copies positions. In compressed lines, only the first and the last position are stored completely; measures
// are never compressed.
func (l *lite) positions(n int, kind uint32, compressed bool) {
	size := dimensions(kind)
	measure := size // index of the measure; behind the last number if there is none
	if kind >= 2000 {
		measure--
	}
	previous := make([]float64, size)
	for i := range n {
		for axis := range size {
			if compressed && i > 0 && i < n-1 && axis != measure {
				previous[axis] += float64(math.Float32frombits(l.order.Uint32(l.take(4))))
			} else {
				previous[axis] = math.Float64frombits(l.order.Uint64(l.take(8)))
			}
			l.out = binary.LittleEndian.AppendUint64(l.out, math.Float64bits(previous[axis]))
		}
		if l.err != nil {
			return
		}
	}
}
