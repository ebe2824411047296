package pairing

import (
	"bytes"
	"encoding/json"
	"hash/maphash"
	"math"
	"strconv"

	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
)

// record holds the values of one feature at a time. A null and a missing value are the same. Its cost grows with the values
// that the feature has, because some files have thousands of columns that are nearly empty.
type record struct {
	columns map[string]int // those that are read
	values  [][]byte       // by column
	filled  []int          // the columns that have a value
}

func newRecord(names []string) *record {
	r := &record{columns: make(map[string]int, len(names)), values: make([][]byte, len(names))}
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
	for name, value := range rawjson.Members(properties) {
		if column, found := r.columns[string(name)]; found && !rawjson.IsNull(value) {
			if r.values[column] == nil {
				r.filled = append(r.filled, column)
			}
			r.values[column] = value
		}
	}
}

// blank reports whether a value says nothing. Exports of tables write an empty text for a lost value.
func blank(value []byte) bool { return value == nil || string(value) == `""` }

// mix combines two hashes; their order matters.
func mix(a, b uint64) uint64 {
	a = (a^a>>31)*0x9e3779b97f4a7c15 + b
	a = (a ^ a>>30) * 0xbf58476d1ce4e5b9
	a = (a ^ a>>27) * 0x94d049bb133111eb
	return a ^ a>>31
}

// maxDepth is the level of nesting from which on values are compared as they are written. Each level reads them again.
const maxDepth = 8

// hashValue is the same for all spellings of a value: 1.0 and 1, with and without escapes, members in any order.
func hashValue(seed maphash.Seed, value []byte, depth int) uint64 {
	first := value[0]
	switch {
	case first == '"':
		return mix('"', maphash.Bytes(seed, rawjson.Text(value)))
	case (first == '[' || first == '{') && depth < maxDepth:
		return hashNested(seed, value, depth)
	case rawjson.IsNumber(value) && bytes.ContainsAny(value, ".eE"):
		number, err := strconv.ParseFloat(string(value), 64)
		if err != nil {
			break
		}
		if number != math.Trunc(number) || math.Abs(number) >= 1<<53 {
			return mix('.', maphash.Comparable(seed, number))
		}
		var digits [20]byte
		return maphash.Bytes(seed, strconv.AppendInt(digits[:0], int64(number), 10))
	}
	return maphash.Bytes(seed, value)
}

func hashNested(seed maphash.Seed, value []byte, depth int) uint64 {
	sum := uint64(value[0])
	for element := range rawjson.Elements(value) {
		sum = mix(sum, hashValue(seed, element, depth+1))
	}
	for name, member := range rawjson.Members(value) {
		sum += mix(maphash.Bytes(seed, name), hashValue(seed, member, depth+1))
	}
	return sum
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
