package index

import (
	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/remainder"
	"github.com/honua-io/honua-gitops/internal/geo/geojson"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/geo/wkb"
)

// recordLeftovers finds the parts of feature f that are not served, and adds them to Options.Remainder so that a review
// can compare them too. These are the values that the file parser skipped, and the parts of the geometry that the index
// does not store. `altered` means that the geometry was repaired or dropped.
func (w *Writer) recordLeftovers(f *reader.Feature, altered bool) {
	if w.options.Remainder == nil {
		return
	}
	for _, leftover := range f.Leftovers {
		w.leaveOut(leftover)
	}
	switch {
	case len(f.WKB) > 0 && (altered || wkb.HasMeasures(f.WKB)):
		w.leaveOut(remainder.Leftover{Name: "geometry", Value: reader.BinaryValue(f.WKB), IsGeometry: true})
	case len(f.GeoJSON) > 0 && altered:
		w.leaveOut(remainder.Leftover{Name: "geometry", Value: f.GeoJSON, IsGeometry: true})
	case len(f.GeoJSON) > 0 && !geojson.IsTidy(f.GeoJSON):
		w.leaveOutForeignMembers(f.GeoJSON)
	}
}

func (w *Writer) leaveOut(leftover remainder.Leftover) {
	w.options.Remainder.AddToFeature(w.meta.Count, leftover)
}

// leaveOutRepeated looks for duplicate keys in the JSON object that holds a feature's properties. Only the last value of
// such a key is served. The earlier values are added to Options.Remainder.
func (w *Writer) leaveOutRepeated(properties []byte) {
	if w.options.Remainder == nil {
		return
	}
	latest := map[string][]byte{}
	for key, value := range rawjson.Members(properties) {
		if earlier := latest[string(key)]; earlier != nil {
			w.leaveOut(remainder.Leftover{Name: "repeated property " + string(key), Value: earlier})
		}
		latest[string(key)] = value
	}
}

// leaveOutForeignMembers adds the non-standard members of a GeoJSON geometry to Options.Remainder. It recurses into
// geometry collections without a depth limit, so the geometry must already have passed the parser, which has such a
// limit.
func (w *Writer) leaveOutForeignMembers(geometry []byte) {
	isCollection := string(rawjson.Member(geometry, "type")) == `"GeometryCollection"`
	for key, value := range rawjson.Members(geometry) {
		name := string(key)
		switch {
		case name == "type", name == "bbox", name == "coordinates" && !isCollection:
		case name == "geometries" && isCollection:
			for part := range rawjson.Elements(value) {
				w.leaveOutForeignMembers(part)
			}
		default:
			w.leaveOut(remainder.Leftover{Name: "geometry." + name, Value: value})
		}
	}
}
