package filediff

import (
	"bytes"
	"cmp"
	"encoding/json"

	"github.com/honua-io/honua-gitops/internal/change/compare"
	"github.com/honua-io/honua-gitops/internal/dataset/pairing"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

// Feature is a changed feature without its geometry.
type Feature struct {
	// Change is added, removed, moved or changed.
	Change string          `json:"change"`
	ID     json.RawMessage `json:"id,omitempty"`
	// Name is what people know it by.
	Name string `json:"name"`
	// Geometry says in words what happens to that of a moved feature.
	Geometry string `json:"geometry,omitempty"`
	// Values are those that change, or all of an added or removed feature.
	Values []Value `json:"values,omitempty"`

	// label is Change, or a more exact word for it.
	label string
}

// Value is the old and the new value in one column. Each is null if there is none.
type Value struct {
	Column string          `json:"column"`
	Before json.RawMessage `json:"before"`
	After  json.RawMessage `json:"after"`
}

func newFeature(d compare.Difference, nameColumn string) Feature {
	f := Feature{Change: d.Change, label: d.Change, ID: bytes.Clone(rawjson.Member(d.Feature, "id"))}
	// The clones keep a report of many files from holding on to their geometries.
	values := bytes.Clone(rawjson.Member(d.Feature, "properties"))
	earlier := bytes.Clone(rawjson.Member(d.Before, "properties"))
	f.Name = "feature " + string(rawjson.Plain(f.ID))
	if name := rawjson.Member(values, nameColumn); !rawjson.IsNull(name) {
		f.Name = cmp.Or(string(rawjson.Plain(name)), f.Name)
	}
	if d.Change == compare.Moved {
		f.label = geometryKinds[d.Geometry.Kind].label
		f.Geometry = describeGeometry(d.Geometry)
	}
	if len(d.Columns) > 0 {
		was := byName(earlier)
		is := byName(values)
		for _, column := range d.Columns {
			f.Values = append(f.Values, Value{column, was[column], is[column]})
		}
	}
	for column, value := range rawjson.Members(values) {
		switch {
		case rawjson.IsNull(value):
		case d.Change == compare.Added:
			f.Values = append(f.Values, Value{Column: string(column), After: value})
		case d.Change == compare.Removed:
			f.Values = append(f.Values, Value{Column: string(column), Before: value})
		}
	}
	return f
}

func byName(object []byte) map[string][]byte {
	members := map[string][]byte{}
	for name, value := range rawjson.Members(object) {
		members[string(name)] = value
	}
	return members
}

func describeGeometry(change pairing.GeometryChange) string {
	switch change.Kind {
	case pairing.Shift:
		return "by " + quantity.Distance(change.Size)
	case pairing.Reshape:
		return "the outline moves by " + quantity.Distance(change.Size)
	case pairing.HeightChange:
		return "the height changes by " + formatHeight(change.Size)
	case pairing.LineReversed:
		return "the line runs the other way"
	case pairing.Rounding:
		return "to five decimals"
	default:
		return geometryKinds[change.Kind].singular
	}
}
