package index

import (
	"cmp"
	"math"
	"slices"

	"github.com/honua-io/honua-gitops/internal/geo/cql"
)

// sortEntry is a feature with the abbreviation of its value; see cql.Abbreviate.
type sortEntry struct {
	abbreviation uint64
	feature      uint32
	inexact      bool
}

// nullAbbreviation sorts last in both directions.
const nullAbbreviation = math.MaxUint64

// sorter sorts features without keeping their values in memory. It sorts by abbreviations, and reads values again only
// where those are equal.
type sorter struct {
	data *Index
	// ended stops the sort, which leaves the entries in any order.
	ended func() bool
}

// sortByAll sorts by several keys. Features that are equal in all of them are in file order.
func (s sorter) sortByAll(entries []sortEntry, keys []sortKey) {
	s.sort(entries, &keys[0], func(equal []sortEntry) {
		if len(equal) > 1 && len(keys) > 1 {
			s.sortByAll(equal, keys[1:])
		}
	})
}

// sort sorts by one key, and then by file order. It passes each run of equal values to group, from first to last.
func (s sorter) sort(entries []sortEntry, key *sortKey, group func(equal []sortEntry)) {
	s.sortFrom(entries, key, 0, group)
}

// sortFrom is sort for values whose beginnings are equal; see cql.Remainder.
func (s sorter) sortFrom(entries []sortEntry, key *sortKey, skip int, group func([]sortEntry)) {
	for i := range entries {
		if s.ended() {
			return
		}
		s.abbreviate(&entries[i], key, skip)
	}
	sortUntil(s.ended, entries, func(a, b sortEntry) int {
		if a.abbreviation != b.abbreviation {
			return cmp.Compare(a.abbreviation, b.abbreviation)
		}
		return cmp.Compare(a.feature, b.feature)
	})
	count := len(entries)
	for len(entries) > 0 && !s.ended() {
		end, inexact := 1, entries[0].inexact
		for ; end < len(entries) && entries[end].abbreviation == entries[0].abbreviation; end++ {
			inexact = inexact || entries[end].inexact
		}
		switch {
		case end == 1 || !inexact:
			group(entries[:end])
		case key.Type == "number" && skip == 0:
			s.sortFrom(entries[:end], key, 1, group)
		case key.Type == "number":
			s.sortNumbers(entries[:end], key, group)
		case end < count:
			s.sortFrom(entries[:end], key, skip+cql.AbbreviatedBytes, group)
		default:
			s.sortStrings(entries, key, skip, group)
		}
		entries = entries[end:]
	}
}

func (s sorter) abbreviate(e *sortEntry, key *sortKey, skip int) {
	if key.index != nil {
		e.abbreviation, e.inexact = uint64(key.rank(int(e.feature))), false
		return
	}
	value := s.data.key(key.Column, int(e.feature))
	if value == nil {
		e.abbreviation, e.inexact = nullAbbreviation, false
		return
	}
	if skip > 0 {
		value = cql.Remainder(value, skip)
	}
	abbreviation, exact := cql.Abbreviate(value)
	if key.descending {
		abbreviation = ^abbreviation
	}
	e.abbreviation, e.inexact = abbreviation, !exact
}

// sortStrings sorts strings that an abbreviation did not tell apart at all. Their common prefix may be long, and is skipped.
func (s sorter) sortStrings(entries []sortEntry, key *sortKey, skip int, group func([]sortEntry)) {
	first, _ := s.data.key(key.Column, int(entries[0].feature)).(string)
	common, equal := len(first), true
	for _, e := range entries[1:] {
		text, _ := s.data.key(key.Column, int(e.feature)).(string)
		equal = equal && text == first
		common = commonPrefix(first[:common], text)
		shortest := !equal && common == skip+cql.AbbreviatedBytes
		if shortest || s.ended() {
			break
		}
	}
	if equal {
		group(entries)
		return
	}
	s.sortFrom(entries, key, common, group)
}

func commonPrefix(a, b string) (length int) {
	for length < min(len(a), len(b)) && a[length] == b[length] {
		length++
	}
	return length
}

// sortNumbers sorts numbers that are equal in about 32 digits.
func (s sorter) sortNumbers(entries []sortEntry, key *sortKey, group func([]sortEntry)) {
	byValue := func(a, b sortEntry) int {
		return cql.CompareSortValues(s.data.key(key.Column, int(a.feature)), s.data.key(key.Column, int(b.feature)), key.descending)
	}
	sortUntil(s.ended, entries, func(a, b sortEntry) int { return cmp.Or(byValue(a, b), cmp.Compare(a.feature, b.feature)) })
	for len(entries) > 0 && !s.ended() {
		end := 1
		for end < len(entries) && !s.ended() && byValue(entries[0], entries[end]) == 0 {
			end++
		}
		group(entries[:end])
		entries = entries[end:]
	}
}

// sortUntil is a sort that can be stopped. From then on all entries count as equal, which the sort notices in one pass.
func sortUntil(ended func() bool, entries []sortEntry, compare func(a, b sortEntry) int) {
	comparisons, stopped := 0, false
	slices.SortFunc(entries, func(a, b sortEntry) int {
		comparisons++
		if comparisons%stride == 0 {
			stopped = ended()
		}
		if stopped {
			return 0
		}
		return compare(a, b)
	})
}
