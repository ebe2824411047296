package wkb

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math"

	"github.com/paulmach/orb"
	orbwkb "github.com/paulmach/orb/encoding/wkb"
)

// Encode writes a geometry in well-known binary. The error wraps ErrMalformed.
func Encode(geometry orb.Geometry) ([]byte, error) {
	encoded, err := orbwkb.Marshal(geometry, binary.LittleEndian)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	return encoded, nil
}

// FromGeoJSON converts a GeoJSON geometry object to well-known binary, including heights. The error wraps
// ErrMalformed.
func FromGeoJSON(text []byte) ([]byte, error) { return appendObject(nil, text, 0) }

// object is a GeoJSON geometry, or a feature that contains one.
type object struct {
	Type        string
	Coordinates json.RawMessage
	Geometries  []json.RawMessage
	Geometry    json.RawMessage
}

func appendObject(out, text []byte, depth int) ([]byte, error) {
	var o object
	if err := json.Unmarshal(text, &o); err != nil || depth > maxDepth {
		return nil, fmt.Errorf("%w: it is not a GeoJSON geometry", ErrMalformed)
	}
	switch o.Type {
	case "Feature":
		return appendObject(out, o.Geometry, depth+1)
	case "GeometryCollection":
		out = start(out, collection, len(o.Geometries))
		var err error
		for _, part := range o.Geometries {
			out, err = appendObject(out, part, depth+1)
			if err != nil {
				return nil, err
			}
		}
		return out, nil
	case "Point":
		return coordinates(out, o.Coordinates, func(out []byte, p position) []byte { return p.append(out, point) })
	case "LineString":
		return coordinates(out, o.Coordinates, func(out []byte, l line) []byte { return l.append(out, lineString) })
	case "Polygon":
		return coordinates(out, o.Coordinates, func(out []byte, p rings) []byte { return p.append(out) })
	case "MultiPoint":
		return coordinates(out, o.Coordinates, func(out []byte, all line) []byte {
			return many(out, multiPoint, all, func(out []byte, p position) []byte { return p.append(out, point) })
		})
	case "MultiLineString":
		return coordinates(out, o.Coordinates, func(out []byte, all rings) []byte {
			return many(out, multiLineString, all, func(out []byte, l line) []byte { return l.append(out, lineString) })
		})
	case "MultiPolygon":
		return coordinates(out, o.Coordinates, func(out []byte, all []rings) []byte {
			return many(out, multiPolygon, all, func(out []byte, p rings) []byte { return p.append(out) })
		})
	}
	return nil, fmt.Errorf("%w: unknown GeoJSON type %.40q", ErrMalformed, o.Type)
}

// The coordinates of GeoJSON, by the depth of their arrays.
type (
	position []float64
	line     []position
	rings    []line
)

func coordinates[T any](out []byte, text json.RawMessage, write func([]byte, T) []byte) ([]byte, error) {
	var value T
	if err := json.Unmarshal(text, &value); err != nil {
		return nil, fmt.Errorf("%w: coordinates are not those of its type", ErrMalformed)
	}
	return write(out, value), nil
}

func start(out []byte, k kind, count int) []byte {
	out = binary.LittleEndian.AppendUint32(append(out, 1), uint32(k))
	return binary.LittleEndian.AppendUint32(out, uint32(count))
}

func many[T any](out []byte, k kind, all []T, write func([]byte, T) []byte) []byte {
	out = start(out, k, len(all))
	for _, one := range all {
		out = write(out, one)
	}
	return out
}

// size returns how many numbers of a position are kept.
func (p position) size() int { return 2 + btoi(len(p) > 2) }

// numbers adds as many numbers as size says. Missing ones become NaN, as in an empty point.
func (p position) numbers(out []byte, size int) []byte {
	for i := range size {
		value := math.NaN()
		if i < len(p) && len(p) > 1 {
			value = p[i]
		}
		out = binary.LittleEndian.AppendUint64(out, math.Float64bits(value))
	}
	return out
}

func typeCode(k kind, size int) uint32 { return uint32(k) + 1000*uint32(size-2) }

func (p position) append(out []byte, k kind) []byte {
	out = binary.LittleEndian.AppendUint32(append(out, 1), typeCode(k, p.size()))
	return p.numbers(out, p.size())
}

// size returns the size of the first position. All positions of a line get the same size.
func (l line) size() int {
	if len(l) == 0 {
		return 2
	}
	return l[0].size()
}

func (l line) numbers(out []byte, size int) []byte {
	out = binary.LittleEndian.AppendUint32(out, uint32(len(l)))
	for _, p := range l {
		out = p.numbers(out, size)
	}
	return out
}

func (l line) append(out []byte, k kind) []byte {
	out = binary.LittleEndian.AppendUint32(append(out, 1), typeCode(k, l.size()))
	return l.numbers(out, l.size())
}

func (r rings) append(out []byte) []byte {
	size := 2
	if len(r) > 0 {
		size = r[0].size()
	}
	out = binary.LittleEndian.AppendUint32(append(out, 1), typeCode(polygon, size))
	out = binary.LittleEndian.AppendUint32(out, uint32(len(r)))
	for _, ring := range r {
		out = ring.numbers(out, size)
	}
	return out
}
