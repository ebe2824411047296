package shapefile

import (
	"encoding/binary"
	"errors"
	"math"

	"github.com/paulmach/orb"
)

// The types of shapes. With heights they are 10 higher, and with measures alone 20.
const (
	nullShape  = 0
	point      = 1
	polyLine   = 3
	polygon    = 5
	multiPoint = 8
	multiPatch = 31
)

// The types of well-known binary, and what is added to them.
const (
	wkbPoint   = 1
	wkbLine    = 2
	wkbPolygon = 3
	wkbMulti   = 3
	wkbHeights = 1000
)

var errShape = errors.New("its shape is damaged")

// converter turns shapes into well-known binary. It keeps its memory from one to the next.
type converter struct {
	xy, z  []byte // of all positions; z is empty without heights
	unread []byte // the measures, and heights that are incomplete
	spans  []span
	shells []int // positions in spans
}

// span is a line or a ring: the positions from begin to before end.
type span struct {
	begin, end int

	area  float64 // twice the area; positive if the ring is clockwise
	bound orb.Bound
	holes []int
}

func pointAt(xy []byte, i int) orb.Point {
	b := xy[16*i:][:16]
	return orb.Point{math.Float64frombits(binary.LittleEndian.Uint64(b)), math.Float64frombits(binary.LittleEndian.Uint64(b[8:]))}
}

// appendWKB adds nothing for an empty shape, or with an error.
func (c *converter) appendWKB(out, shape []byte) ([]byte, error) {
	kind, err := c.parse(shape)
	if err != nil || len(c.xy) == 0 {
		return out, err
	}
	switch kind {
	case point:
		if pointAt(c.xy, 0)[0] < -1e38 { // "no data"
			return out, nil
		}
		return c.positions(c.header(out, wkbPoint), 0, 1), nil
	case multiPoint:
		out = appendCount(c.header(out, wkbPoint+wkbMulti), len(c.xy)/16)
		for i := range len(c.xy) / 16 {
			out = c.positions(c.header(out, wkbPoint), i, i+1)
		}
	case polyLine:
		out = c.multi(out, wkbLine, len(c.spans))
		for i := range c.spans {
			out = c.span(c.header(out, wkbLine), i)
		}
	case polygon:
		if err := c.nestRings(); err != nil {
			return out, err
		}
		out = c.multi(out, wkbPolygon, len(c.shells))
		for _, shell := range c.shells {
			holes := c.spans[shell].holes
			out = c.span(appendCount(c.header(out, wkbPolygon), 1+len(holes)), shell)
			for _, hole := range holes {
				out = c.span(out, hole)
			}
		}
	}
	return out, nil
}

// parse finds the positions and parts of a shape, and returns its type without heights and measures.
func (c *converter) parse(shape []byte) (kind int64, err error) {
	c.xy = nil
	c.z = nil
	c.spans = c.spans[:0]
	c.unread = nil
	size := int64(len(shape))
	number := func(at int64) int64 {
		if at+4 > size {
			return 0 // the check of the size below fails
		}
		return int64(binary.LittleEndian.Uint32(shape[at:]))
	}
	code := number(0)
	var parts, count, begin int64
	heightRange := int64(16)
	kind = code % 10
	switch {
	case code == nullShape:
		return kind, nil
	case code >= multiPatch:
		return 0, errShape
	case kind == point:
		count = 1
		begin = 4
		heightRange = 0
	case kind == multiPoint:
		count = number(36)
		begin = 40
	case kind == polyLine, kind == polygon:
		parts = number(36)
		count = number(40)
		begin = 44 + 4*number(36)
		if count > 0 && (parts == 0 || number(44) != 0) {
			return 0, errShape
		}
	default:
		return 0, errShape
	}
	end := begin + 16*count
	if end > size {
		return 0, errShape
	}
	c.xy = shape[begin:end]
	if code/10 == 1 && end+heightRange+8*count <= size {
		c.z = shape[end+heightRange:][:8*count]
	}
	for i := range parts {
		first := number(44 + 4*i)
		next := count
		if i+1 < parts {
			next = number(48 + 4*i)
		}
		if first > next {
			return 0, errShape
		}
		if first < next {
			c.spans = append(c.spans, span{begin: int(first), end: int(next)})
		}
	}
	for i := 0; i < len(c.z); i += 8 {
		if !(math.Abs(math.Float64frombits(binary.LittleEndian.Uint64(c.z[i:]))) < 1e38) { // "no data", or NaN
			c.z = nil
		}
	}
	c.unread = shape[end:]
	if c.z != nil {
		c.unread = c.unread[heightRange+8*count:]
	}
	return kind, nil
}

// hasValues reports whether any of a shape's M values (measures) differs from the Shapefile "no data" value. Many
// programs write only "no data". `numbers` holds the M values as little-endian float64s.
func hasValues(numbers []byte) bool {
	for ; len(numbers) >= 8; numbers = numbers[8:] {
		if math.Abs(math.Float64frombits(binary.LittleEndian.Uint64(numbers))) < 1e38 {
			return true
		}
	}
	return false
}

func appendCount(out []byte, n int) []byte { return binary.LittleEndian.AppendUint32(out, uint32(n)) }

func (c *converter) header(out []byte, kind int) []byte {
	if len(c.z) > 0 {
		kind += wkbHeights
	}
	return appendCount(append(out, 1), kind)
}

// multi begins a geometry of several parts, unless there is only one.
func (c *converter) multi(out []byte, kind, parts int) []byte {
	if parts == 1 {
		return out
	}
	return appendCount(c.header(out, kind+wkbMulti), parts)
}

func (c *converter) span(out []byte, i int) []byte {
	s := &c.spans[i]
	return c.positions(appendCount(out, s.end-s.begin), s.begin, s.end)
}

func (c *converter) positions(out []byte, begin, end int) []byte {
	if len(c.z) == 0 {
		return append(out, c.xy[16*begin:16*end]...)
	}
	for i := begin; i < end; i++ {
		out = append(append(out, c.xy[16*i:][:16]...), c.z[8*i:][:8]...)
	}
	return out
}
