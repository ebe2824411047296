package index

import (
	"errors"
	"fmt"
	"strings"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/envelope"
	"github.com/honua-io/honua-gitops/internal/geo/geojson"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/geo/trace"
	"github.com/honua-io/honua-gitops/internal/geo/wkb"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

var (
	// errMisplaced is the fault of a geometry that is well formed, but not where its system has positions.
	errMisplaced = errors.New("its positions")
	errMalformed = errors.New("it is malformed, or a coordinate is no number")
)

// geometry returns a feature's geometry as it is stored, and its box. A faulty one counts as missing.
func (w *Writer) geometry(f *reader.Feature) (text []byte, bounds box, err error) {
	var shape orb.Geometry
	w.uncut = nil
	switch {
	case len(f.WKB) > 0:
		text, shape, err = w.fromWKB(f.WKB)
	case len(f.GeoJSON) > 0:
		text, shape, err = w.fromGeoJSON(f.GeoJSON)
	}
	if shape == nil {
		return nil, nowhere(), err
	}
	if w.repairs {
		if separated := geojson.SeparateIslands(text, shape); separated != nil {
			w.note(&w.meta.Repairs, "a hole outside its polygon became a part of its own")
			text, shape, err = w.parse(separated)
			if err != nil {
				return nil, nowhere(), err
			}
		}
	}
	bounds = nowhere()
	if bound := shape.Bound(); !bound.IsEmpty() {
		bounds = boxOf(bound)
		if w.system.transform == nil {
			w.system.noteSample(bounds)
		}
		if bounds.mayBeDegrees() {
			w.system.notePlaced(w.placeOf(shape, bound))
		} else {
			w.misplace()
			if w.repairs {
				return nil, nowhere(), fmt.Errorf("%w are not all longitudes and latitudes", errMisplaced)
			}
		}
	}
	if _, known := w.meta.Types[shape.GeoJSONType()]; !known {
		w.meta.Types[shape.GeoJSONType()] = w.meta.Count
	}
	return text, bounds, nil
}

// placeOf returns the position at which a geometry's change of datum is judged. `bound` is its usual box.
func (w *Writer) placeOf(shape orb.Geometry, bound orb.Bound) orb.Point {
	if envelope.IsWide(bound) && w.meta.Dialect >= dialects.NarrowExtents {
		bound = envelope.Of(shape)
	}
	return bound.Center()
}

// parse reads a geometry, and repairs it if that is needed and allowed.
func (w *Writer) parse(text []byte) ([]byte, orb.Geometry, error) {
	shape, err := geojson.Parse(text)
	if err == nil || !w.repairs {
		return text, shape, err
	}
	text, done := geojson.Repair(text)
	if text == nil {
		return nil, nil, err
	}
	shape, err = geojson.Parse(text)
	if err == nil {
		w.note(&w.meta.Repairs, strings.Join(done, ", and "))
	}
	return text, shape, err
}

func (w *Writer) fromGeoJSON(text []byte) ([]byte, orb.Geometry, error) {
	if !geojson.IsTidy(text) {
		w.tidy = geojson.AppendTidy(w.tidy[:0], text)
		text = w.unquote(w.tidy)
	}
	text, shape, err := w.parse(text)
	if err != nil || w.system.transform == nil {
		return text, shape, err
	}
	w.countUnits(boxOf(shape.Bound()))
	w.converted = geojson.ToWGS84(shape, w.system.trace, w.system.wrap).Append(w.converted[:0], text)
	if rawjson.IsNull(w.converted) {
		return nil, nil, w.unconvertible()
	}
	return w.parseConverted(func() []byte { return text })
}

// parseConverted parses w.converted. If converting the vertices has misplaced the edges between them, it traces the
// original geometry instead, which `original` returns as GeoJSON.
func (w *Writer) parseConverted(original func() []byte) ([]byte, orb.Geometry, error) {
	text, shape, err := w.parse(w.converted)
	if err != nil || !w.needsTracing(shape) {
		return text, shape, err
	}
	projected := original()
	if _, err := geojson.Parse(projected); err != nil { // the same repair has just been noted
		projected, _ = geojson.Repair(projected)
	}
	if traced := trace.Geometry(projected, w.system.transform, w.meta.geometryDialect()); traced != nil {
		if tracedShape, err := geojson.Parse(traced); err == nil {
			w.noteUncut(text, shape, tracedShape)
			return traced, tracedShape, nil
		}
	}
	return text, shape, nil // a degenerate ring has no better form
}

func (w *Writer) needsTracing(converted orb.Geometry) bool {
	dialect := w.meta.geometryDialect()
	if dialect < dialects.TracedEdges || !w.system.wrap || w.system.known.IsGeographic() {
		return false
	}
	return trace.IsNeeded(converted) || (dialect >= dialects.CutShapes && trace.LeavesMap(converted.Bound()))
}

// unquote reads coordinates that are strings, if the dialect allows it.
func (w *Writer) unquote(text []byte) []byte {
	if w.meta.Dialect < dialects.QuotedCoordinates {
		return text
	}
	unquoted := geojson.UnquoteCoordinates(text)
	if unquoted == nil {
		return text
	}
	w.note(&w.meta.Repairs, "quoted coordinates were read as numbers, without heights that are no numbers")
	return unquoted
}

func (w *Writer) fromWKB(binary []byte) (text []byte, shape orb.Geometry, err error) {
	s := w.system
	s.original = nowhere()
	s.failed = false
	options := s.options
	options.KeepEmptyMembers = w.keepsEmptyMembers
	w.converted, err = wkb.AppendGeoJSON(w.converted[:0], binary, options)
	w.countUnits(s.original)
	switch {
	case s.failed:
		return nil, nil, w.unconvertible()
	case err != nil:
		return nil, nil, errMalformed
	case rawjson.IsNull(w.converted):
		return nil, nil, nil
	}
	return w.parseConverted(func() []byte {
		original, _ := wkb.AppendGeoJSON(nil, binary, wkb.Options{}) // it has just been read
		return original
	})
}

func (w *Writer) unconvertible() error {
	if w.repairs {
		w.misplace()
	}
	if w.system.audit != nil {
		return w.system.noteUnconvertible(w.here())
	}
	return fmt.Errorf("%w cannot be converted from %s", errMisplaced, w.system.name)
}

// misplace counts a feature that is not on the earth.
func (w *Writer) misplace() {
	w.system.misplaced++
	if w.system.misplaced == 1 {
		w.system.firstMisplaced = w.example()
	}
}

// countUnits records whether a geometry looks like degrees before it is converted.
func (w *Writer) countUnits(b box) {
	if b.empty() {
		return
	}
	s := w.system
	can := b.mayBeDegrees()
	s.noteSample(b)
	if s.example == "" || (!can && s.degrees == s.read) { // better one that cannot be degrees
		s.example = w.example()
	}
	s.read++
	if can {
		s.degrees++
	}
}

// example names the present feature in a finding about positions. It never quotes the numbers.
func (w *Writer) example() string { return "a position in " + w.here() }

func (b box) mayBeDegrees() bool {
	return geo.BBox{MinX: b.minX, MinY: b.minY, MaxX: b.maxX, MaxY: b.maxY}.MayBeDegrees()
}
