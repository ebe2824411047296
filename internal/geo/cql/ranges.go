package cql

import (
	"slices"
	"sort"
	"strings"
	"time"
	"unicode/utf8"
)

// SortedKeys are the distinct keys of one property in ascending order. The position after the last one stands for the nil key.
type SortedKeys struct {
	Values int           // the number of keys that are not nil
	At     func(int) any // returns the key at a position below Values
	// Misfits says that some nil keys stand for values of another type, and not for null.
	Misfits bool
}

// Range is the positions in SortedKeys from From up to but not including To.
type Range struct{ From, To int }

// IndexedProperty returns the property whose sorted keys can narrow down the features for which a condition is true, and
// the type as which the condition reads it. The type is empty if it is the property's own. ok is false if sorted keys are
// of no use, and for All and Any.
func IndexedProperty(node Node) (name, propertyType string, ok bool) {
	switch n := node.(type) {
	case *Comparison:
		return n.Property, n.Type, true
	case *Among:
		return n.Property, n.Type, true
	case *Match:
		prefix, rest := n.Pattern.split()
		return n.Property, n.Type, onlyPercent(rest) || (len(prefix) > 0 && !n.Not)
	case *Presence:
		return n.Property, "", n.Property != ""
	case *During:
		return n.Property, "", !n.Not
	}
	return "", "", false
}

// Ranges returns the positions outside of which a condition is not true, in ascending order and without overlap. If exact
// is set, the condition is true at all of them. The keys must be those that IndexedProperty names.
func (k SortedKeys) Ranges(node Node) (ranges []Range, exact bool) {
	switch n := node.(type) {
	case *Comparison:
		return k.compared(n.Operator, keyOf(n.Value, n.Type)), true
	case *Among:
		for key := range n.keys {
			ranges = append(ranges, k.compared(Equal, key)...)
		}
		return k.invertIf(n.Not, Union(ranges)), true
	case *Match:
		ranges, exact = k.matched(n.Pattern)
		if exact || !n.Not {
			return k.invertIf(n.Not, ranges), exact
		}
	case *Presence:
		if !n.Not {
			return []Range{{k.Values, k.Values + 1}}, !k.Misfits
		}
		if !k.Misfits {
			return Union([]Range{{0, k.Values}}), true
		}
	case *During:
		if !n.Not {
			return k.during(n), false
		}
	}
	return []Range{{0, k.Values + 1}}, false
}

// search returns the first position in a range at which found is true, or the end of the range.
func (k SortedKeys) search(in Range, found func(key any) bool) int {
	return in.From + sort.Search(in.To-in.From, func(i int) bool { return found(k.At(in.From + i)) })
}

// comparable reports whether there are keys, and whether they are of the same kind as this one.
func (k SortedKeys) comparable(key any) bool {
	if k.Values == 0 {
		return false
	}
	_, ok := compare(k.At(0), key)
	return ok
}

// equal returns the part of a range that has a key. If no position has it, the result is empty, and lies where it would be.
func (k SortedKeys) equal(in Range, key any) Range {
	from := k.search(in, func(other any) bool { return CompareSortValues(other, key, false) >= 0 })
	if from < in.To && CompareSortValues(k.At(from), key, false) == 0 {
		return Range{from, from + 1}
	}
	return Range{from, from}
}

func (k SortedKeys) compared(operator Operator, key any) []Range {
	if !k.comparable(key) {
		return nil
	}
	equal := k.equal(Range{0, k.Values}, key)
	var ranges []Range
	if operator == Less || operator == LessOrEqual || operator == NotEqual {
		ranges = append(ranges, Range{0, equal.From})
	}
	if operator == Equal || operator == LessOrEqual || operator == GreaterOrEqual {
		ranges = append(ranges, equal)
	}
	if operator == Greater || operator == GreaterOrEqual || operator == NotEqual {
		ranges = append(ranges, Range{equal.To, k.Values})
	}
	return Union(ranges)
}

// during returns the null keys, and those that may be in an interval. A date in a property of date-times has the key of its
// midnight, but lasts a day.
func (k SortedKeys) during(d *During) []Range {
	inside := Range{0, k.Values}
	if k.comparable(moment(0)) {
		if !d.From.IsZero() {
			inside.From = k.equal(inside, moment(d.From.Add(-24*time.Hour).UnixMicro())).From
		}
		if !d.To.IsZero() {
			inside.To = k.equal(inside, moment(d.To.UnixMicro())).To
		}
	}
	return Union([]Range{inside, {k.Values, k.Values + 1}})
}

// spelling is one way to write the beginning of a pattern, with the keys that begin like this.
type spelling struct {
	text string
	keys Range
}

// maxSpellings limits the searches for a case-insensitive pattern.
const maxSpellings = 64

// matched returns the keys that begin like a pattern.
func (k SortedKeys) matched(p Pattern) (ranges []Range, exact bool) {
	if !k.comparable("") {
		return Union([]Range{{0, k.Values}}), k.Values == 0
	}
	prefix, rest := p.split()
	spellings := []spelling{{keys: Range{0, k.Values}}}
	if !p.folded {
		spellings = k.extend(nil, spellings[0], string(prefix))
		prefix = nil
	}
	for ; len(prefix) > 0 && len(spellings) <= maxSpellings; prefix = prefix[1:] {
		var longer []spelling
		for _, s := range spellings {
			for _, letter := range p.letters(prefix[0]) {
				longer = k.extend(longer, s, string(letter))
			}
		}
		spellings = longer
	}
	whole := len(prefix) == 0 && len(rest) == 0
	for _, s := range spellings {
		if whole {
			s.keys = k.equal(s.keys, s.text)
		}
		ranges = append(ranges, s.keys)
	}
	return Union(ranges), len(prefix) == 0 && onlyPercent(rest)
}

// extend appends a spelling that is longer by a suffix, if any key begins with it.
func (k SortedKeys) extend(spellings []spelling, s spelling, suffix string) []spelling {
	s.text += suffix
	s.keys.From = k.search(s.keys, func(key any) bool { return CompareSortValues(key, s.text, false) >= 0 })
	s.keys.To = k.search(s.keys, func(key any) bool {
		text, _ := key.(string)
		return !strings.HasPrefix(text, s.text)
	})
	if s.keys.From == s.keys.To {
		return spellings
	}
	return append(spellings, s)
}

// split returns the characters with which every match begins, and the rest of the pattern. U+FFFD ends the prefix, because
// it also matches bytes that are not UTF-8.
func (p Pattern) split() (prefix []rune, rest []part) {
	for i, part := range p.parts {
		if part.wildcard || part.char == utf8.RuneError {
			return prefix, p.parts[i:]
		}
		prefix = append(prefix, part.char)
	}
	return prefix, nil
}

func onlyPercent(parts []part) bool {
	return !slices.ContainsFunc(parts, func(p part) bool { return p != part{'%', true} })
}

// invertIf applies NOT to sorted ranges if not is set: it returns the gaps between them. Null keys are in no gap,
// because a null matches neither a condition nor its negation.
func (k SortedKeys) invertIf(not bool, ranges []Range) []Range {
	if !not {
		return ranges
	}
	gaps := make([]Range, 0, len(ranges)+1)
	from := 0
	for _, r := range ranges {
		gaps = append(gaps, Range{from, r.From})
		from = r.To
	}
	return Union(append(gaps, Range{from, k.Values}))
}

// Union sorts ranges in place, drops the empty ones, and joins those that touch.
func Union(ranges []Range) []Range {
	slices.SortFunc(ranges, func(a, b Range) int { return a.From - b.From })
	joined := ranges[:0]
	for _, r := range ranges {
		last := len(joined) - 1
		switch {
		case r.From >= r.To:
		case last >= 0 && r.From <= joined[last].To:
			joined[last].To = max(joined[last].To, r.To)
		default:
			joined = append(joined, r)
		}
	}
	return joined
}

// Intersection returns the positions that are in both of two results of Union.
func Intersection(a, b []Range) (both []Range) {
	for len(a) > 0 && len(b) > 0 {
		common := Range{max(a[0].From, b[0].From), min(a[0].To, b[0].To)}
		if common.From < common.To {
			both = append(both, common)
		}
		if a[0].To < b[0].To {
			a = a[1:]
		} else {
			b = b[1:]
		}
	}
	return both
}
