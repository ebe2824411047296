package geojson

import (
	"bytes"
	"encoding/binary"
	"math/bits"
	"slices"
	"strconv"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
)

// Decoder reads lines and polygons for drawing. It is faster than Parse, because it reuses its memory, checks nothing, and
// may round the last digits of a coordinate differently. The zero value is ready for use.
type Decoder struct {
	points   []orb.Point
	rings    []orb.Ring
	lines    []orb.LineString
	polygons []orb.Polygon
}

// Decode reads a geometry that Parse has accepted. It returns neither lines nor polygons for points and collections. The
// results are valid until the next call.
func (d *Decoder) Decode(object []byte) (lines []orb.LineString, polygons []orb.Polygon) {
	const largeBytes = 4 << 10
	kind, text, _ := geometryMembers(object)
	d.points = d.points[:0]
	d.rings = d.rings[:0]
	if len(text) > largeBytes {
		d.points = slices.Grow(d.points, bytes.Count(text, []byte("[")))
	}
	switch string(kind) {
	case `"LineString"`, `"MultiLineString"`:
		d.lines = d.lines[:0]
		for at := nextPath(text, 0); at < len(text); at = nextPath(text, at) {
			var line []orb.Point
			line, at = d.path(text, at)
			d.lines = append(d.lines, line)
		}
		return d.lines, nil
	case `"Polygon"`, `"MultiPolygon"`:
		d.polygons = d.polygons[:0]
		outer := 0
		for at := nextPath(text, 0); at < len(text); at = nextPath(text, at) {
			var ring []orb.Point
			ring, at = d.path(text, at)
			d.rings = append(d.rings, ring)
			if text[at] == ']' {
				d.polygons = append(d.polygons, d.rings[outer:])
				outer = len(d.rings)
			}
		}
		return nil, d.polygons
	}
	return nil, nil
}

// nextPath skips to the next number.
func nextPath(text []byte, at int) int {
	for at < len(text) && (text[at] == '[' || text[at] == ']' || text[at] == ',') {
		at++
	}
	return at
}

// path reads an array of positions from its first number, and returns the offset after it.
func (d *Decoder) path(text []byte, at int) (path []orb.Point, end int) {
	points := d.points
	for {
		var x, y float64
		x, at = coordinate(text, at)
		y, at = coordinate(text, at+len(","))
		points = append(points, orb.Point{})
		last := &points[len(points)-1]
		last[0] = x
		last[1] = y
		for text[at] != ']' { // a height
			at++
		}
		if text[at+1] == ']' {
			path = points[len(d.points):]
			d.points = points
			return path, at + len("]]")
		}
		at += len("],[")
	}
}

// coordinate reads a number, and returns the offset after it.
func coordinate(text []byte, start int) (value float64, end int) {
	const maxWholeDigits = 15
	end = start
	sign := 1.0
	if text[end] == '-' {
		sign = -1
		end++
	}
	var whole int64
	for ; text[end]-'0' <= 9; end++ {
		whole = whole*10 + int64(text[end]-'0')
	}
	ordinary := end-start <= maxWholeDigits && len(text) >= 8
	value = float64(whole)
	if text[end] == '.' && ordinary {
		end++
		for scale := 1e-8; text[end]-'0' <= 9; scale *= 1e-8 {
			from := min(end, len(text)-8)
			digits, count := leadingDigits(binary.LittleEndian.Uint64(text[from:]) >> (uint(end-from) * 8 & 63))
			value += float64(decimalValue(digits)) * scale
			end += count
		}
	}
	if ordinary && (text[end] == ',' || text[end] == ']') {
		return sign * value, end
	}
	end = rawjson.Skip(text, start)
	value, _ = strconv.ParseFloat(string(text[start:end]), 64) // Parse has accepted it
	return value, end
}

// leadingDigits returns the values of the digits with which eight ASCII characters begin, padded with zeros, and their count.
func leadingDigits(characters uint64) (digits uint64, count int) {
	const eachByte = 0x0101010101010101
	digits = characters ^ ('0' * eachByte)
	others := (digits + (0x80-10)*eachByte) & (0x80 * eachByte)
	return digits & ((others&-others)>>7 - 1), bits.TrailingZeros64(others) >> 3
}

// decimalValue combines eight digits, of which the first is in the lowest byte.
func decimalValue(digits uint64) int64 {
	pairs := (digits*10 + digits>>8) & 0x00ff00ff00ff00ff
	quads := (pairs*100 + pairs>>16) & 0x0000ffff0000ffff
	return int64(uint32(quads*10_000 + quads>>32))
}
