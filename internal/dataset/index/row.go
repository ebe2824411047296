package index

import "github.com/honua-io/honua-gitops/internal/geo/rawjson"

// row caches selected property values of the current feature. The id, the output and the layer's filter all read from it,
// so the feature's JSON is parsed only once.
type row struct {
	data    *Index
	picked  *rawjson.Picker
	feature int
}

// newRow returns a row that keeps the properties with these names.
func (x *Index) newRow(names []string) *row {
	return &row{data: x, picked: rawjson.NewPicker(names), feature: -1}
}

// of returns the picker of a feature. Its values are valid until another feature is read.
func (r *row) of(feature int) *rawjson.Picker {
	if feature != r.feature {
		r.feature = feature
		r.picked.Reset(r.data.Properties(feature))
	}
	return r.picked
}

// value returns any property of a feature as JSON, or nil.
func (r *row) value(feature int, name string) []byte {
	return r.valueAt(feature, r.picked.Index(name), name)
}

// valueAt is value for a caller that has looked up the name's position in the picker.
func (r *row) valueAt(feature, position int, name string) []byte {
	if position >= 0 {
		return r.of(feature).Value(position)
	}
	return rawjson.Member(r.data.Properties(feature), name)
}
