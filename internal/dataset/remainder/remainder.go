// Package remainder records what is left of a data file once its features are taken out, so that a review can compare
// that too. Examples are the members beside a list of records, the notes above a CSV header, and a position that cannot
// be read.
//
// Readers and the importer add whatever they do not pass on. Only a comparison decides what does not count.
package remainder

import (
	"bytes"
	"hash/maphash"
	"slices"

	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
)

const (
	// A part retains its value, for messages, if it has up to maxValueBytes and is among the first maxValues.
	maxValueBytes = 4 << 10
	maxValues     = 10_000
	// maxPathDepth is how many levels of objects beside the features are split into their members.
	maxPathDepth = 4
)

// Leftover is a value of a feature that is not served.
type Leftover struct {
	Name string
	// Value is compact JSON.
	Value []byte
	// IsGeometry means that the value is the geometry as the file has it, because a part of it is not served.
	IsGeometry bool
}

// Part is a value in a Set.
type Part struct {
	Name       string
	IsGeometry bool
	// Hash is the same for all spellings of the value.
	Hash uint64
	// Value is JSON, or nil if it was not retained.
	Value []byte
}

// Set is the remainder of one version of a file, or of one of its tables. AddToFile and AddToFeature may be called from two
// different goroutines. Both do nothing on a nil Set.
type Set struct {
	seed maphash.Seed
	file []Part
	// rows is ascending, and has the row of each of the features' parts.
	rows     []int
	features []Part
}

// NewSet returns an empty set. Only sets with the same seed can be compared.
func NewSet(seed maphash.Seed) *Set { return &Set{seed: seed} }

// AddToFile adds a JSON value that belongs to no feature. The members of an object are added one by one, under names such
// as "metadata.title".
func (s *Set) AddToFile(name string, value []byte) {
	if s != nil {
		s.addToFile(name, value, 1)
	}
}

func (s *Set) addToFile(name string, value []byte, depth int) {
	const maxPathBytes = 256 // each member's path is a copy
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

// AddToFeature adds a value of the feature in a row. Rows must be added in ascending order.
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

// OfFeature returns the parts of the feature in a row.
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
