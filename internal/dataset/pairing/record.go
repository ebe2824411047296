package pairing

import (
	"bytes"
	"encoding/json"
	"slices"

	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
)

// record holds the values of one feature at a time. A null and a missing value are the same. Its cost grows with the values
// that the feature has, because some files have thousands of columns that are nearly empty.
type record struct {
	names   []string       // of the columns that are read
	columns map[string]int // by name
	values  [][]byte       // by column
	filled  []int          // the columns that have a value
}

func newRecord(names []string) *record {
	r := &record{names: names, columns: make(map[string]int, len(names)), values: make([][]byte, len(names))}
	for column, name := range names {
		r.columns[name] = column
	}
	return r
}

func (r *record) read(properties []byte) {
	for _, column := range r.filled {
		r.values[column] = nil
	}
	r.filled = r.filled[:0]
	next := 0 // most features have their properties in the order of the columns
	for name, value := range rawjson.Members(properties) {
		column := next
		found := next < len(r.names) && r.names[next] == string(name)
		if !found {
			column, found = r.columns[string(name)]
		}
		if !found {
			continue
		}
		next = column + 1
		if rawjson.IsNull(value) {
			continue
		}
		if r.values[column] == nil {
			r.filled = append(r.filled, column)
		}
		r.values[column] = value
	}
}

// blank reports whether a value says nothing. Exports of tables write an empty text for a lost value.
func blank(value []byte) bool { return value == nil || string(value) == `""` }

// untyped returns a value in the form in which it is compared with one of another type. Midnight in UTC, or without a zone,
// equals its date.
func untyped(value []byte) []byte {
	for _, midnight := range [...]string{`T00:00:00Z"`, `T00:00:00"`} {
		if date, isMidnight := bytes.CutSuffix(value, []byte(midnight)); isMidnight {
			return append(slices.Clip(date), '"')
		}
	}
	return unquoted(value)
}

// unquoted returns 12 for "12" and true for "true", and any other value as it is: "012" has lost something as 12.
func unquoted(value []byte) []byte {
	if !rawjson.IsString(value) {
		return value
	}
	inner := value[1 : len(value)-1]
	isNumber := rawjson.IsNumber(inner) && json.Valid(inner)
	if isNumber || string(inner) == "true" || string(inner) == "false" {
		return inner
	}
	return value
}
