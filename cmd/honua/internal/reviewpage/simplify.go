package reviewpage

import (
	"bytes"
	"encoding/json"
	"fmt"

	"github.com/paulmach/orb"
	"github.com/paulmach/orb/simplify"

	"github.com/honua-io/honua-gitops/internal/geo/geojson"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
)

// withSimplifiedGeometry applies simplified to a feature, which may be nil.
func withSimplifiedGeometry(feature []byte, limit int) []byte {
	geometry := rawjson.Member(feature, "geometry")
	if len(geometry) <= limit {
		return feature
	}
	return bytes.Replace(feature, geometry, simplified(geometry, limit), 1)
}

// simplified returns a geometry in at most limit bytes. One with too many parts for that becomes its bounding box.
func simplified(geometry []byte, limit int) []byte {
	if len(geometry) <= limit {
		return geometry
	}
	shape, err := geojson.Parse(geometry)
	if err != nil {
		return geometry // not reached: the importer has parsed it
	}
	box := shape.Bound()
	// The tolerances are fixed, so that two versions of a geometry mostly keep the same vertices.
	for degrees := 1e-6; degrees < 10; degrees *= 2 {
		shape = simplify.DouglasPeucker(degrees).Simplify(shape)
		if shape == nil {
			break
		}
		if text := encode(shape); len(text) <= limit {
			return text
		}
	}
	return encode(box.ToPolygon())
}

func encode(shape orb.Geometry) []byte {
	if collection, ok := shape.(orb.Collection); ok {
		var members [][]byte
		for _, member := range collection {
			if member != nil {
				members = append(members, encode(member))
			}
		}
		return fmt.Appendf(nil, `{"type":"GeometryCollection","geometries":[%s]}`, bytes.Join(members, []byte(",")))
	}
	coordinates, _ := json.Marshal(shape) // its numbers were read from JSON
	return fmt.Appendf(nil, `{"type":%q,"coordinates":%s}`, shape.GeoJSONType(), coordinates)
}
