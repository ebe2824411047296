package index

import (
	"cmp"
	"math"
	"math/rand/v2"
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

// positions is a half-open range of positions in a sorted slice. It may reach beyond both ends of the slice.
type positions struct{ from, to int }

// after returns the same positions in the slice without its first count elements.
func (p positions) after(count int) positions { return positions{p.from - count, p.to - count} }

// sorter sorts features without keeping their values in memory. It sorts by abbreviations, and reads values again only
// where those are equal.
//
// Its sorts are partial: they put the right entries at the wanted positions, and leave the others unordered on their side
// of these. So a page takes about one pass over the entries, whatever its offset.
type sorter struct {
	data *Index
	// ended stops the sort, which leaves the entries in any order.
	ended func() bool
}

// sortByAll sorts by several keys. Features that are equal in all of them are in file order.
func (s sorter) sortByAll(entries []sortEntry, wanted positions, keys []sortKey) {
	s.sort(entries, wanted, &keys[0], func(equal []sortEntry, wanted positions) {
		if len(equal) > 1 && len(keys) > 1 {
			s.sortByAll(equal, wanted, keys[1:])
		}
	})
}

// groupFunc receives a run of entries with equal values, and the positions in it that are wanted.
type groupFunc func(equal []sortEntry, wanted positions)

// sort sorts by one key, and then by file order. It passes the runs of equal values to group from first to last, and
// may leave out those without a wanted position.
func (s sorter) sort(entries []sortEntry, wanted positions, key *sortKey, group groupFunc) {
	s.sortFrom(entries, wanted, key, 0, group)
}

// sortFrom is sort for values whose beginnings are equal; see cql.Remainder.
func (s sorter) sortFrom(entries []sortEntry, wanted positions, key *sortKey, skip int, group groupFunc) {
	if wanted.to <= 0 || wanted.from >= len(entries) {
		return
	}
	for i := range entries {
		if s.ended() {
			return
		}
		s.abbreviate(&entries[i], key, skip)
	}
	count := len(entries)
	if wanted.to < count {
		entries = entries[:s.partition(entries, wanted.to-1).to]
	}
	if wanted.from > 0 {
		before := s.partition(entries, wanted.from).from
		entries = entries[before:]
		wanted = wanted.after(before)
	}
	sortUntil(s.ended, entries, func(a, b sortEntry) int {
		if a.abbreviation != b.abbreviation {
			return cmp.Compare(a.abbreviation, b.abbreviation)
		}
		return cmp.Compare(a.feature, b.feature)
	})
	for len(entries) > 0 && !s.ended() {
		end := 1
		inexact := entries[0].inexact
		for ; end < len(entries) && entries[end].abbreviation == entries[0].abbreviation; end++ {
			inexact = inexact || entries[end].inexact
		}
		switch {
		case end == 1 || !inexact:
			group(entries[:end], wanted)
		case key.Type == "number" && skip == 0:
			s.sortFrom(entries[:end], wanted, key, 1, group)
		case key.Type == "number":
			s.sortNumbers(entries[:end], wanted, key, group)
		case end < count:
			s.sortFrom(entries[:end], wanted, key, skip+cql.AbbreviatedBytes, group)
		default:
			s.sortStrings(entries, wanted, key, skip, group)
		}
		entries = entries[end:]
		wanted = wanted.after(end)
	}
}

// partition is quickselect. It returns the run of equal abbreviations that includes a position in sorted order, with the
// smaller ones moved before it and the larger ones after it.
func (s sorter) partition(entries []sortEntry, position int) positions {
	rest := positions{0, len(entries)}
	for !s.ended() {
		pivot := entries[rest.from+rand.IntN(rest.to-rest.from)].abbreviation //nolint:gosec // it only balances work
		equal := rest
		for i := equal.from; i < equal.to; {
			abbreviation := entries[i].abbreviation
			switch {
			case abbreviation < pivot:
				entries[i], entries[equal.from] = entries[equal.from], entries[i]
				equal.from++
				i++
			case abbreviation > pivot:
				equal.to--
				entries[i], entries[equal.to] = entries[equal.to], entries[i]
			default:
				i++
			}
		}
		switch {
		case position < equal.from:
			rest.to = equal.from
		case position >= equal.to:
			rest.from = equal.to
		default:
			return equal
		}
	}
	return rest
}

func (s sorter) abbreviate(e *sortEntry, key *sortKey, skip int) {
	if key.index != nil {
		e.abbreviation = uint64(key.rank(int(e.feature)))
		e.inexact = false
		return
	}
	value := s.data.key(key.Column, int(e.feature))
	if value == nil {
		e.abbreviation = nullAbbreviation
		e.inexact = false
		return
	}
	if skip > 0 {
		value = cql.Remainder(value, skip)
	}
	abbreviation, exact := cql.Abbreviate(value)
	if key.descending {
		abbreviation = ^abbreviation
	}
	e.abbreviation = abbreviation
	e.inexact = !exact
}

// sortStrings sorts strings that an abbreviation did not tell apart at all. Their common prefix may be long, and is skipped.
func (s sorter) sortStrings(entries []sortEntry, wanted positions, key *sortKey, skip int, group groupFunc) {
	first, _ := s.data.key(key.Column, int(entries[0].feature)).(string)
	common := len(first)
	equal := true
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
		group(entries, wanted)
		return
	}
	s.sortFrom(entries, wanted, key, common, group)
}

func commonPrefix(a, b string) (length int) {
	for length < min(len(a), len(b)) && a[length] == b[length] {
		length++
	}
	return length
}

// sortNumbers sorts numbers that are equal in about 32 digits.
func (s sorter) sortNumbers(entries []sortEntry, wanted positions, key *sortKey, group groupFunc) {
	byValue := func(a, b sortEntry) int {
		return cql.CompareSortValues(s.data.key(key.Column, int(a.feature)), s.data.key(key.Column, int(b.feature)), key.descending)
	}
	sortUntil(s.ended, entries, func(a, b sortEntry) int { return cmp.Or(byValue(a, b), cmp.Compare(a.feature, b.feature)) })
	for len(entries) > 0 && !s.ended() {
		end := 1
		for end < len(entries) && !s.ended() && byValue(entries[0], entries[end]) == 0 {
			end++
		}
		group(entries[:end], wanted)
		entries = entries[end:]
		wanted = wanted.after(end)
	}
}

// sortUntil is a sort that can be stopped. From then on all entries count as equal, which the sort notices in one pass.
func sortUntil(ended func() bool, entries []sortEntry, compare func(a, b sortEntry) int) {
	comparisons := 0
	stopped := false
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
