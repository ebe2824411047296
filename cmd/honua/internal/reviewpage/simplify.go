package reviewpage

import (
	"bytes"
	"context"
	"encoding/json"
	jsonv2 "encoding/json/v2"
	"errors"
	"fmt"
	"io"

	"github.com/paulmach/orb"
	"github.com/paulmach/orb/simplify"

	"github.com/honua-io/honua-gitops/internal/geo/geojson"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
)

// withSimplifiedGeometry applies simplified to a feature, which may be nil.
func withSimplifiedGeometry(ctx context.Context, feature []byte, limit int) []byte {
	geometry := rawjson.Member(feature, "geometry")
	if len(geometry) <= limit {
		return feature
	}
	return bytes.Replace(feature, geometry, simplified(ctx, geometry, limit), 1)
}

// simplified returns a geometry in at most limit bytes. One with too many parts for that becomes its bounding box.
func simplified(ctx context.Context, geometry []byte, limit int) []byte {
	if len(geometry) <= limit {
		return geometry
	}
	shape, err := geojson.Parse(geometry)
	if err != nil {
		return geometry // not reached: the importer has parsed it
	}
	box := shape.Bound()
	// The tolerances are fixed, so that two versions of a geometry mostly keep the same vertices.
	for degrees := 1e-6; degrees < 10 && ctx.Err() == nil; degrees *= 2 {
		var hasLongPaths bool
		shape, hasLongPaths = thinLongPaths(shape, degrees)
		if !hasLongPaths {
			shape = simplify.DouglasPeucker(degrees).Simplify(shape)
		}
		if shape == nil {
			break
		}
		if exceeds(shape, limit) {
			continue
		}
		if text := encode(shape); len(text) <= limit {
			return text
		}
	}
	return encode(box.ToPolygon())
}

// thinLongPaths simplifies the long lines and rings of a shape piece by piece, and reports whether it has any. Douglas and
// Peucker's method takes quadratic time for the staircase around the cells of a raster.
func thinLongPaths(shape orb.Geometry, degrees float64) (_ orb.Geometry, found bool) {
	const (
		longPath = 2048
		piece    = 64
	)
	switch g := shape.(type) {
	case orb.LineString:
		if len(g) <= longPath {
			return g, false
		}
		thinned := orb.LineString{g[0]}
		for start := 0; start < len(g)-1; start += piece {
			part := g[start:min(start+piece+1, len(g))].Clone()
			thinned = append(thinned, simplify.DouglasPeucker(degrees).LineString(part)[1:]...)
		}
		return thinned, true
	case orb.Ring:
		line, found := thinLongPaths(orb.LineString(g), degrees)
		points, _ := line.(orb.LineString)
		return orb.Ring(points), found
	case orb.Polygon:
		return g, thinMembers(g, degrees)
	case orb.MultiLineString:
		return g, thinMembers(g, degrees)
	case orb.MultiPolygon:
		return g, thinMembers(g, degrees)
	case orb.Collection:
		return g, thinMembers(g, degrees)
	}
	return shape, false
}

func thinMembers[Member orb.Geometry](members []Member, degrees float64) (found bool) {
	for i, member := range members {
		thinned, isLong := thinLongPaths(member, degrees)
		members[i], _ = thinned.(Member)
		found = found || isLong
	}
	return found
}

// exceeds reports whether the coordinates of a shape alone take more than limit bytes. It encodes no more than that, because
// a huge shape is asked many times.
func exceeds(shape orb.Geometry, limit int) bool {
	return errors.Is(jsonv2.MarshalWrite(&countingWriter{left: limit}, shape), io.ErrShortWrite)
}

// countingWriter discards some bytes, and then fails.
type countingWriter struct{ left int }

func (w *countingWriter) Write(p []byte) (int, error) {
	w.left -= len(p)
	if w.left < 0 {
		return 0, io.ErrShortWrite
	}
	return len(p), nil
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
