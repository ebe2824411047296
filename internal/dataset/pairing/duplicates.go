package pairing

import (
	"fmt"
	"hash/maphash"
	"slices"
	"strconv"

	"github.com/honua-io/honua-gitops/internal/model"

	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

// minDuplicates is the least number of new copies that is a sign. They must also be a tenth of the layer.
const minDuplicates = 5

// duplicates finds features that repeat the geometry and the values of another one. Ids, row numbers and rewritten columns
// are ignored, because an export that appends a file twice generates them anew.
func (r *Result) duplicates(*tally) Evidence {
	m := r.matcher
	c := r.Change
	enough := func(count int) bool { return count >= minDuplicates && 10*count >= *c.Before }
	if !enough(c.Edited - c.Removed) {
		return Evidence{}
	}
	var ignored []int
	for column := range m.columns {
		if r.rewritten[column] || m.next.numbersRows(column) {
			ignored = append(ignored, column)
		}
	}
	repeated := m.copies(m.next, ignored)
	copies := len(repeated)
	if !enough(copies) {
		return Evidence{}
	}
	// A layer that has always had copies gets more of them as it grows.
	before := len(m.copies(m.old, ignored))
	usual := before * max(*c.After, *c.Before) / *c.Before
	if !enough(copies - usual) {
		return Evidence{}
	}
	text := outOf(copies, *c.After) + " are exact copies of others"
	if before > 0 {
		text += fmt.Sprintf(", up from %s", quantity.Number(before))
	}
	rows := m.rowsWhere(func(i, j int32) bool {
		_, found := slices.BinarySearch(repeated, m.hashFeature(m.next, j, ignored))
		return found && (i == none || r.difference(i, j).Edited)
	})
	return Evidence{Code: model.SignDuplicates, Message: text, Rows: rows}
}

// copies returns the sorted hashes of the features that equal an earlier one, except in the ignored columns.
func (m *matcher) copies(s *side, ignored []int) (repeated []uint64) {
	hashes := make([]uint64, len(s.Rows))
	for i := range int32(len(s.Rows)) {
		hashes[i] = m.hashFeature(s, i, ignored)
	}
	slices.Sort(hashes)
	for i := 1; i < len(hashes); i++ {
		if hashes[i] == hashes[i-1] {
			repeated = append(repeated, hashes[i])
		}
	}
	return repeated
}

// hashFeature hashes the geometry and the values, except in the ignored columns, which are sorted.
func (m *matcher) hashFeature(s *side, i int32, ignored []int) uint64 {
	return rawjson.MixHashes(m.hashValues(s, i, ignored), maphash.Bytes(m.seed, s.geometryText(i)))
}

// countDistinct overwrites its argument.
func countDistinct(hashes []uint64) int {
	slices.Sort(hashes)
	return len(slices.Compact(hashes))
}

// numbersRows reports whether a column counts the rows of the file, judging by the first, middle and last feature.
func (s *side) numbersRows(column int) bool {
	var first int64
	for n, i := range [...]int{0, len(s.Rows) / 2, len(s.Rows) - 1} {
		value := s.values(int32(i)).values[column]
		if value == nil {
			return false
		}
		number, err := strconv.ParseInt(string(rawjson.Plain(value)), 10, 64)
		offset := number - int64(s.Rows[i])
		if n == 0 {
			first = offset
		}
		if err != nil || offset != first {
			return false
		}
	}
	return true
}
