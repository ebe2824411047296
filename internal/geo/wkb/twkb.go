package wkb

import (
	"encoding/binary"
	"math"
	"math/bits"
	"slices"

	"github.com/paulmach/orb"
	"google.golang.org/protobuf/encoding/protowire"
)

// Flags in the second byte of TWKB. Boxes, sizes and id lists are optional, and not supported.
const (
	twkbDimensions = 1 << 3
	twkbEmpty      = 1 << 4
)

// TWKBDecoder reads Tiny WKB (https://github.com/TWKB/Specification), which has rounded coordinates as differences of
// variable length. It reuses its memory, so its fields are valid until the next call of Decode.
type TWKBDecoder struct {
	Points   []orb.Point
	Lines    []orb.LineString
	Polygons []orb.Polygon

	in       reader
	vertices []orb.Point
	rings    []orb.Ring
	at       [2]int64
	step     float64
	skipped  int // heights and measures per position
}

// Decode sorts the parts of a geometry into the decoder's fields. The error wraps ErrMalformed.
func (d *TWKBDecoder) Decode(geometry []byte) error {
	*d = TWKBDecoder{
		Points: d.Points[:0], Lines: d.Lines[:0], Polygons: d.Polygons[:0],
		in: reader{rest: geometry}, vertices: d.vertices[:0], rings: d.rings[:0],
	}
	d.geometry(0)
	if len(d.in.rest) > 0 {
		d.in.fail("%d bytes after its end", len(d.in.rest))
	}
	return d.in.err
}

func (d *TWKBDecoder) geometry(depth int) {
	head := d.in.take(2)
	if head == nil {
		return
	}
	d.at = [2]int64{}
	d.step = math.Pow10(-int(protowire.DecodeZigZag(uint64(head[0] >> 4))))
	d.skipped = 0
	if head[1]&twkbDimensions != 0 {
		if more := d.in.take(1); more != nil {
			d.skipped = bits.OnesCount8(more[0] & 3)
		}
	}
	k := kind(head[0] & 15)
	switch {
	case k < point || k > collection || head[1]&^(twkbDimensions|twkbEmpty) != 0 || depth > maxDepth:
		d.in.fail("header %x at depth %d", head, depth)
	case head[1]&twkbEmpty != 0:
	case k <= polygon:
		d.part(k)
	case k <= multiPolygon:
		for range d.count() {
			d.part(k - multiPoint + point)
		}
	default:
		for range d.count() {
			d.geometry(depth + 1)
		}
	}
}

func (d *TWKBDecoder) part(k kind) {
	switch k {
	case point:
		d.Points = append(d.Points, d.path(1)...)
	case lineString:
		d.Lines = append(d.Lines, d.path(d.count()))
	default:
		start := len(d.rings)
		for range d.count() {
			d.rings = append(d.rings, d.path(d.count()))
		}
		d.Polygons = append(d.Polygons, slices.Clip(d.rings[start:]))
	}
}

func (d *TWKBDecoder) path(count int) []orb.Point {
	const maxExact = 1 << 53
	start := len(d.vertices)
	for range count {
		d.at[0] += protowire.DecodeZigZag(d.varint())
		d.at[1] += protowire.DecodeZigZag(d.varint())
		for range d.skipped {
			d.varint()
		}
		if min(d.at[0], d.at[1]) < -maxExact || max(d.at[0], d.at[1]) > maxExact { // NaN and infinity are rounded to these
			d.in.fail("a coordinate is out of range")
			return nil
		}
		d.vertices = append(d.vertices, orb.Point{float64(d.at[0]) * d.step, float64(d.at[1]) * d.step})
	}
	return slices.Clip(d.vertices[start:])
}

// count reads the number of items that follow, each of which has at least one byte.
func (d *TWKBDecoder) count() int {
	n := d.varint()
	if n > uint64(len(d.in.rest)) {
		d.in.fail("%d items announced, %d bytes left", n, len(d.in.rest))
		return 0
	}
	return int(n)
}

func (d *TWKBDecoder) varint() uint64 {
	value, length := binary.Uvarint(d.in.rest)
	if length <= 0 {
		d.in.fail("a number is cut off or too long")
		return 0
	}
	d.in.rest = d.in.rest[length:]
	return value
}
