package geojson

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
)

// Repair closes open rings, and drops rings and lines that have too few positions. It returns the geometry and what was
// done, or nil if that does not help or leaves nothing. The caller parses the result, which may have other faults.
func Repair(object []byte) (repaired []byte, done []string) {
	var r repair
	repaired = r.geometry(object, 0)
	if r.failed || len(r.done) == 0 {
		return nil, nil
	}
	return repaired, r.done
}

// repair is the state of Repair. Its methods return nil for what they drop.
type repair struct {
	done   []string
	failed bool
}

func (r *repair) note(what string) {
	if !slices.Contains(r.done, what) {
		r.done = append(r.done, what)
	}
}

func (r *repair) geometry(object []byte, depth int) []byte {
	kind, value, geometries := geometryMembers(object)
	member := "coordinates"
	switch string(kind) {
	case `"LineString"`:
		value = r.line(value)
	case `"MultiLineString"`:
		value = r.each(value, r.line)
	case `"Polygon"`:
		value = r.polygon(value)
	case `"MultiPolygon"`:
		value = r.each(value, r.polygon)
	case `"GeometryCollection"`:
		if depth == maxCollectionDepth {
			return object
		}
		member = "geometries"
		value = r.each(geometries, func(part []byte) []byte { return r.geometry(part, depth+1) })
	default:
		return object
	}
	if value == nil {
		return nil
	}
	return fmt.Appendf(nil, `{"type":%s,%q:%s}`, kind, member, value)
}

func (r *repair) each(array []byte, mend func([]byte) []byte) []byte {
	r.failed = r.failed || len(array) == 0 || array[0] != '['
	var kept [][]byte
	for part := range rawjson.Elements(array) {
		part = mend(part)
		if part != nil {
			kept = append(kept, part)
		}
	}
	if kept == nil {
		return nil
	}
	return arrayOf(kept)
}

func arrayOf(values [][]byte) []byte {
	return fmt.Appendf(nil, "[%s]", bytes.Join(values, []byte(",")))
}

func (r *repair) positions(array []byte) []orb.Point {
	p := parser{text: array}
	points := p.positions()
	r.failed = r.failed || p.err != nil
	return points
}

func (r *repair) line(array []byte) []byte {
	if len(r.positions(array)) == 1 {
		r.note("a line of one position was dropped")
		return nil
	}
	return array
}

func (r *repair) polygon(array []byte) []byte {
	rings := 0
	collapsed := false
	return r.each(array, func(ring []byte) []byte {
		if collapsed { // a hole must not take the place of the outer ring
			return nil
		}
		rings++
		points := r.positions(ring)
		open := len(points) > 0 && points[0] != points[len(points)-1]
		switch {
		case open && len(points)+1 >= minRing:
			r.note("an open ring was closed")
			return fmt.Appendf(nil, "%s,%s]", ring[:len(ring)-1], ring[1:rawjson.Skip(ring, 1)])
		case len(points) >= minRing:
			return ring
		case rings == 1:
			collapsed = true
			r.note("a collapsed part was dropped")
		default:
			r.note("a collapsed hole was dropped")
		}
		return nil
	})
}
