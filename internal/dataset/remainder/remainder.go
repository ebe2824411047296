// Package remainder records the content of a data file that is not served as features, so that a review of a change to
// the file can compare that content too. Examples are a "metadata" object next to the list of records in a JSON file, the
// notes above a CSV header, and coordinates that cannot be parsed.
//
// The file parsers and the importer record nearly everything that they skip, and leave it to the comparison to ignore
// differences that do not matter. Only two kinds of value are not recorded: nulls, and values that say nothing new about
// the data, such as the bbox of a GeoJSON feature or the export time of a GeoPackage.
package remainder

import (
	"bytes"
	"hash/maphash"
	"slices"

	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
)

const (
	// To bound memory, Part.Value is kept only for values of at most maxValueBytes. Set.file and Set.features each keep
	// it only for their first maxValues parts. Values are needed only for messages, because comparisons use the hash.
	maxValueBytes = 4 << 10
	maxValues     = 10_000
	// maxPathDepth limits how many levels of nested objects AddToFile splits into one part per key.
	maxPathDepth = 4
)

// Leftover is a value that belongs to a feature in the file, but is not served.
type Leftover struct {
	Name string
	// Value is compact JSON.
	Value []byte
	// IsGeometry means that Value is the original geometry from the file. It is recorded if some part of that
	// geometry is not served.
	IsGeometry bool
}

// Part is one named value in a Set, such as "metadata.title" or a Leftover of a feature.
type Part struct {
	Name       string
	IsGeometry bool
	// Hash identifies the value, regardless of how its JSON is formatted.
	Hash uint64
	// Value is JSON, or nil if it was not retained.
	Value []byte
}

// Set holds the unserved content of one version of a file, or of one table in that file. One goroutine may call AddToFile
// while another calls AddToFeature. Both methods do nothing on a nil Set.
type Set struct {
	seed maphash.Seed
	file []Part
	// `features` holds the parts that belong to features. rows[i] is the row number of the feature that owns features[i].
	// The row numbers are in ascending order.
	rows     []int
	features []Part
}

// NewSet returns an empty set. Only sets with the same seed can be compared.
func NewSet(seed maphash.Seed) *Set { return &Set{seed: seed} }

// AddToFile adds a JSON value that belongs to no feature. An object is split into one part per key, with names such as
// "metadata.title".
func (s *Set) AddToFile(name string, value []byte) {
	if s != nil {
		s.addToFile(name, value, 1)
	}
}

func (s *Set) addToFile(name string, value []byte, depth int) {
	const maxPathBytes = 256 // bounds memory, because the path is copied for each member
	switch {
	case rawjson.IsNull(value): // as for properties, null and absent are the same
	case value[0] == '{' && depth < maxPathDepth && len(name) < maxPathBytes:
		for key, member := range rawjson.Members(value) {
			s.addToFile(name+"."+string(key), member, depth+1)
		}
	default:
		s.file = append(s.file, s.newPart(Leftover{Name: name, Value: value}, len(s.file)))
	}
}

// AddToFeature adds a leftover of the feature in the given row. Rows must be added in ascending order.
func (s *Set) AddToFeature(row int, leftover Leftover) {
	if s == nil || rawjson.IsNull(leftover.Value) {
		return
	}
	s.rows = append(s.rows, row)
	s.features = append(s.features, s.newPart(leftover, len(s.features)))
}

func (s *Set) newPart(leftover Leftover, position int) Part {
	part := Part{Name: leftover.Name, IsGeometry: leftover.IsGeometry, Hash: rawjson.Hash(s.seed, leftover.Value)}
	if position < maxValues && len(leftover.Value) <= maxValueBytes {
		part.Value = bytes.Clone(leftover.Value)
	}
	return part
}

// OfFile returns the parts that belong to no feature.
func (s *Set) OfFile() []Part {
	if s == nil {
		return nil
	}
	return s.file
}

// OfFeature returns the parts that belong to the feature in the given row.
func (s *Set) OfFeature(row int) []Part {
	if s == nil {
		return nil
	}
	first, _ := slices.BinarySearch(s.rows, row)
	end := first
	for end < len(s.rows) && s.rows[end] == row {
		end++
	}
	return s.features[first:end]
}
