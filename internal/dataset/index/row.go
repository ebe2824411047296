package index

import "github.com/honua-io/honua-gitops/internal/geo/rawjson"

// row caches selected property values of the current feature. The id, the output and the layer's filter all read from it,
// so the feature's JSON is parsed only once.
type row struct {
	data    *Index
	picked  rawjson.Picker
	feature int
	values  [][]byte // of that feature
}

// newRow returns a row that keeps the properties with these names.
func (x *Index) newRow(names []string) *row {
	return &row{data: x, picked: rawjson.NewPicker(names), feature: -1, values: make([][]byte, len(names))}
}

// kept returns the values of the kept properties. They are valid until another feature is read.
func (r *row) kept(feature int) [][]byte {
	if feature != r.feature {
		r.feature = feature
		r.picked.Pick(r.data.Properties(feature), r.values)
	}
	return r.values
}

// value returns any property of a feature as JSON, or nil.
func (r *row) value(feature int, name string) []byte {
	if at := r.picked.Index(name); at >= 0 {
		return r.kept(feature)[at]
	}
	return rawjson.Member(r.data.Properties(feature), name)
}
