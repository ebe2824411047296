package wkb

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"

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

// FromGeoJSON converts a GeoJSON geometry, or a feature that contains one, to well-known binary. Unlike Shape.Read, it
// accepts any text. Each point, line and polygon has heights if its first position has one, a coordinate that is null
// is 0, and a position with a single number is empty. The error wraps ErrMalformed.
func FromGeoJSON(text []byte) ([]byte, error) {
	s := Shape{imported: true}
	if err := s.decode(text, 0); err != nil {
		return nil, err
	}
	return s.WKB, nil
}

func (s *Shape) decode(text []byte, depth int) error {
	var o struct {
		Type                  string
		Coordinates, Geometry json.RawMessage
		Geometries            []json.RawMessage
	}
	if err := json.Unmarshal(text, &o); err != nil || depth > maxDepth {
		return errNoGeometry
	}
	k := kindOf(o.Type)
	switch {
	case o.Type == "Feature":
		return s.decode(o.Geometry, depth+1)
	case k == 0:
		return fmt.Errorf("%w: unknown GeoJSON type %.40q", ErrMalformed, o.Type)
	case k == collection:
		s.HasZ = false
		s.header(k)
		s.WKB = binary.LittleEndian.AppendUint32(s.WKB, uint32(len(o.Geometries)))
		for _, part := range o.Geometries {
			if err := s.decode(part, depth+1); err != nil {
				return err
			}
		}
		return nil
	}
	var compact bytes.Buffer
	err := json.Compact(&compact, o.Coordinates)
	s.coordinates(k, compact.Bytes())
	if err != nil || s.malformed {
		return fmt.Errorf("%w: coordinates are not those of its type", ErrMalformed)
	}
	return nil
}
