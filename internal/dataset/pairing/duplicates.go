package pairing

import (
	"fmt"
	"hash/maphash"
	"slices"
	"strconv"

	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

// minDuplicates is the least number of new copies that is a sign. They must also be a tenth of the layer.
const minDuplicates = 5

// duplicates finds features that repeat the geometry and the values of another one. Ids, row numbers and rewritten columns
// are ignored, because an export that appends a file twice generates them anew.
func (r *Result) duplicates() string {
	m, c := r.matcher, r.Change
	enough := func(count int) bool { return count >= minDuplicates && 10*count >= *c.Before }
	if !enough(c.Edited - c.Removed) {
		return ""
	}
	var ignored []int
	for column := range m.columns {
		if r.rewritten[column] || m.next.numbersRows(column) {
			ignored = append(ignored, column)
		}
	}
	copies := m.copies(m.next, ignored)
	if !enough(copies) {
		return ""
	}
	// A layer that has always had copies gets more of them as it grows.
	before := m.copies(m.old, ignored)
	usual := before * max(*c.After, *c.Before) / *c.Before
	if !enough(copies - usual) {
		return ""
	}
	text := outOf(copies, *c.After) + " are exact copies of others"
	if before > 0 {
		text += fmt.Sprintf(", up from %s", quantity.Number(before))
	}
	return text
}

// copies counts the features that equal an earlier one, except in the ignored columns, which are sorted.
func (m *matcher) copies(s *side, ignored []int) int {
	hashes := make([]uint64, len(s.Rows))
	for i := range int32(len(s.Rows)) {
		hashes[i] = rawjson.MixHashes(m.hashValues(s, i, ignored), maphash.Bytes(m.seed, s.geometryText(i)))
	}
	return len(s.Rows) - countDistinct(hashes)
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
