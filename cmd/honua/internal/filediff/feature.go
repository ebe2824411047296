package filediff

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/internal/dataset/pairing"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
	"github.com/honua-io/honua-gitops/reconciler/registry/compare"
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
		change := pairing.DescribeGeometries(rawjson.Member(d.Before, "geometry"), rawjson.Member(d.Feature, "geometry"))
		f.label = geometryKinds[change.Kind].label
		f.Geometry = describeGeometry(change)
	}
	if len(d.Columns) > 0 {
		was, is := byName(earlier), byName(values)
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

// Unless an output is wide, it shows this many values of a feature, and this many characters of each.
const (
	maxValues     = 4
	maxCharacters = 40
)

// details returns the move and the values in one line.
func (f Feature) details(wide bool) string {
	var clauses []string
	for _, v := range f.Values {
		before, after := []rune(readable(v.Before)), []rune(readable(v.After))
		if !wide {
			before, after = excerpts(before, after)
		}
		switch f.Change {
		case compare.Added:
			clauses = append(clauses, v.Column+": "+string(after))
		case compare.Removed:
			clauses = append(clauses, v.Column+": "+string(before))
		default:
			clauses = append(clauses, v.Column+": "+string(before)+" -> "+string(after))
		}
	}
	if !wide {
		clauses = quantity.Truncate(clauses, maxValues)
	}
	if f.Geometry != "" {
		clauses = slices.Insert(clauses, 0, f.Geometry)
	}
	return strings.Join(clauses, "; ")
}

// readable returns a JSON value in which only invisible characters are escaped.
func readable(value []byte) string {
	if rawjson.IsString(value) {
		return strconv.Quote(string(rawjson.Text(value)))
	}
	return cmp.Or(string(value), "null")
}

// excerpts shortens two values to the part in which they begin to differ.
func excerpts(before, after []rune) (_, _ []rune) {
	common := 0
	for common < min(len(before), len(after)) && before[common] == after[common] {
		common++
	}
	if skipped := common - maxCharacters/2; skipped > 1 && max(len(before), len(after)) > maxCharacters {
		before = append([]rune("…"), before[skipped:]...)
		after = append([]rune("…"), after[skipped:]...)
	}
	return clip(before), clip(after)
}

func clip(text []rune) []rune {
	if len(text) <= maxCharacters {
		return text
	}
	return append(text[:maxCharacters-1], '…')
}
