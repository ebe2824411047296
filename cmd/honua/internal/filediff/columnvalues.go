package filediff

import (
	"bytes"
	"encoding/json"
	"slices"

	"github.com/honua-io/honua-gitops/internal/change/compare"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
)

// maxColumnValues is the maximum number of entries in File.ColumnValues.
const maxColumnValues = 10

// ColumnValues describes the values of a column that is added or removed. Adding or removing a column does not make the
// features count as changed.
type ColumnValues struct {
	// Change is "added" or "removed".
	Change string `json:"change"`
	Column string `json:"column"`
	// Features counts the features that have a value in the column, and First is the first such value.
	Features int             `json:"features"`
	First    json.RawMessage `json:"first"`
}

// columnValues describes the values in the given columns. It looks at no more than maxColumnValues columns, and omits
// those that have only null values.
func (s *side) columnValues(change string, columns []string) []ColumnValues {
	if len(columns) == 0 {
		return nil
	}
	var found []ColumnValues
	for _, column := range columns[:min(len(columns), maxColumnValues)] {
		found = append(found, ColumnValues{Change: change, Column: column})
	}
	for row := range s.count() {
		for name, value := range rawjson.Members(s.index.Properties(row)) {
			at := slices.IndexFunc(found, func(v ColumnValues) bool { return v.Column == string(name) })
			if at < 0 || rawjson.IsNull(value) {
				continue
			}
			if found[at].Features == 0 {
				found[at].First = bytes.Clone(value)
			}
			found[at].Features++
		}
	}
	return slices.DeleteFunc(found, func(v ColumnValues) bool { return v.Features == 0 })
}

// describeColumns sets File.ColumnValues.
func (c *comparison) describeColumns(review *compare.Review) {
	c.file.addColumnValues(c.after.columnValues(compare.Added, review.Change.Columns.Added))
	c.file.addColumnValues(c.before.columnValues(compare.Removed, review.Change.Columns.Removed))
}

func (f *File) addColumnValues(values []ColumnValues) {
	for _, v := range values {
		at := slices.IndexFunc(f.ColumnValues, func(own ColumnValues) bool { return own.Change == v.Change && own.Column == v.Column })
		if at >= 0 {
			f.ColumnValues[at].Features += v.Features
		} else if len(f.ColumnValues) < maxColumnValues {
			f.ColumnValues = append(f.ColumnValues, v)
		}
	}
}
