// Package stored decodes the values and geometry blobs of SQLite databases and of tables that were exported from
// databases.
package stored

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/geo/wkb"
)

// ErrGeometry says that a value is not a geometry in a known format.
var ErrGeometry = errors.New("not a geometry that can be read")

// Geometry is well-known binary, with what its header says.
type Geometry struct {
	WKB      []byte
	SRID     int // its own reference system; 0: that of its table
	Empty    bool
	Bounded  bool
	Envelope orb.Bound // if Bounded
}

// GeometryIn decodes a value of a geometry column whose table has a reference system. Texts and WKB of PostGIS can name
// another one. Such a geometry is converted.
func GeometryIn(srid int, value any) (Geometry, error) {
	parsed, err := ParseGeometry(value)
	if err != nil || parsed.SRID == 0 || parsed.SRID == srid {
		return parsed, err
	}
	transform, known := projection.Between(parsed.SRID, srid)
	if !known {
		return Geometry{}, fmt.Errorf("%w: it is in EPSG:%d, which cannot be converted", ErrGeometry, parsed.SRID)
	}
	decoded, err := wkb.Decode(parsed.WKB)
	if err != nil || decoded == nil {
		return Geometry{}, err
	}
	encoded, err := wkb.Encode(projection.Geometry(decoded, transform))
	return Geometry{WKB: encoded}, err
}

// ParseGeometry decodes a value of a geometry column. GeoPackages have one format, but other databases contain whatever
// their programs write.
func ParseGeometry(value any) (Geometry, error) {
	switch v := value.(type) {
	case []byte:
		switch {
		case len(v) > 1 && v[0] == 'G' && v[1] == 'P':
			return parseBlob(v)
		case isSpatiaLite(v):
			return parseSpatiaLite(v)
		case len(v) > 0 && v[0] <= 1:
			return Geometry{WKB: v, SRID: wkb.SRID(v)}, nil
		}
		return parseText(string(v))
	case string:
		return parseText(v)
	}
	return Geometry{}, fmt.Errorf("%w: it is a number", ErrGeometry)
}

// parseBlob reads the header of a geometry, which begins with GP.
func parseBlob(b []byte) (Geometry, error) {
	if len(b) < 8 {
		return Geometry{}, fmt.Errorf("%w: its header is cut off", ErrGeometry)
	}
	flags := b[3]
	var order binary.ByteOrder = binary.BigEndian
	if flags&1 != 0 {
		order = binary.LittleEndian
	}
	kind := int(flags >> 1 & 7)
	sizes := []int{0, 32, 48, 48, 64} // size of the envelope, by the flags (clause 2.1.3)
	if flags&0x20 != 0 || kind >= len(sizes) {
		return Geometry{}, fmt.Errorf("%w: flags %#x are of an extension", ErrGeometry, flags)
	}
	size := sizes[kind]
	if len(b) < 8+size {
		return Geometry{}, fmt.Errorf("%w: its envelope is cut off", ErrGeometry)
	}
	parsed := Geometry{WKB: b[8+size:], Empty: flags&0x10 != 0}
	if size > 0 {
		at := func(i int) float64 { return math.Float64frombits(order.Uint64(b[8+8*i:])) }
		parsed.Envelope = orb.Bound{Min: orb.Point{at(0), at(2)}, Max: orb.Point{at(1), at(3)}}
		parsed.Bounded = !math.IsNaN(at(0)) && !math.IsNaN(at(1)) && !math.IsNaN(at(2)) && !math.IsNaN(at(3))
	}
	return parsed, nil
}
