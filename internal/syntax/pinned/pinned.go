// Package pinned quotes and lowercases text that is stored or hashed. Go does both by Unicode tables that change
// between its releases, so a digest that relied on strconv.Quote, %q or strings.ToLower would change with the compiler.
//
// New digests use Current. Earlier releases stored theirs with the tables of their compiler, so code that compares a
// stored digest with a computed one has to accept each of its Variants.
package pinned

import (
	"iter"
	"slices"
	"sort"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Tables selects a version of Unicode. The zero value is Current.
type Tables uint8

const (
	// Current is Unicode 17, as in Go 1.27, which built Honua 0.13. It does not follow later releases of Go.
	Current Tables = iota
	// Unicode15 is that of Go 1.26, which built Honua 0.12 and earlier. It only serves to recognise their digests.
	Unicode15
)

// Differs reports whether the Tables may treat a string differently, because it has a character that Unicode 15 lacks.
func Differs(s string) bool {
	return strings.ContainsFunc(s, func(r rune) bool { return r >= utf8.RuneSelf && contains(addedAfter15, r) })
}

func contains(spans []span, r rune) bool {
	i := sort.Search(len(spans), func(i int) bool { return spans[i].last >= r })
	return i < len(spans) && spans[i].first <= r
}

// lacks reports whether a character of Current is unassigned in t.
func (t Tables) lacks(r rune) bool { return t == Unicode15 && contains(addedAfter15, r) }

// Quote is strconv.Quote.
func (t Tables) Quote(s string) string { return string(t.AppendQuote(make([]byte, 0, len(s)+2), s)) }

// AppendQuote is strconv.AppendQuote.
func (t Tables) AppendQuote(text []byte, s string) []byte {
	text = append(text, '"')
	for len(s) > 0 {
		r, size := utf8.DecodeRuneInString(s)
		if t.needsEscape(r, size) {
			var buffer [len(`"\U0010ffff"`)]byte
			quoted := strconv.AppendQuoteToASCII(buffer[:0], s[:size]) // it uses no table
			text = append(text, quoted[1:len(quoted)-1]...)
		} else {
			text = append(text, s[:size]...)
		}
		s = s[size:]
	}
	return append(text, '"')
}

// needsEscape takes the results of utf8.DecodeRuneInString, which gives an invalid byte the size 1.
func (t Tables) needsEscape(r rune, size int) bool {
	if size == 1 {
		return r < ' ' || r > '~' || r == '"' || r == '\\'
	}
	return !contains(printable, r) || t.lacks(r)
}

// QuoteList is fmt.Sprintf("%q", list).
func (t Tables) QuoteList(list []string) string {
	quoted := make([]string, len(list))
	for i, s := range list {
		quoted[i] = t.Quote(s)
	}
	return "[" + strings.Join(quoted, " ") + "]"
}

// Requote rewrites the strings that %q or strconv.Quote has put into a message, as Quote writes them. It serves
// messages that are hashed, and whose parts come from many packages.
func (t Tables) Requote(message string) string {
	var text []byte
	for {
		at := strings.IndexByte(message, '"')
		if at < 0 {
			return string(text) + message
		}
		quoted, _ := strconv.QuotedPrefix(message[at:])
		content, err := strconv.Unquote(quoted)
		if err != nil || strconv.Quote(content) != quoted { // such as the quote in: 12" pipes
			text = append(text, message[:at+1]...)
			message = message[at+1:]
			continue
		}
		text = t.AppendQuote(append(text, message[:at]...), content)
		message = message[at+len(quoted):]
	}
}

// Lower is strings.ToLower.
func (t Tables) Lower(s string) string {
	for i := range len(s) {
		if s[i] >= utf8.RuneSelf {
			return strings.Map(t.lowerRune, s)
		}
	}
	return strings.ToLower(s) // it uses no table for ASCII
}

func (t Tables) lowerRune(r rune) rune {
	i := sort.Search(len(capitals), func(i int) bool { return capitals[i].last >= r })
	if i == len(capitals) || t.lacks(r) {
		return r
	}
	if run := capitals[i]; run.first <= r && (r-run.first)%run.step == 0 {
		return r + run.delta
	}
	return r
}

// Variants has one digest for each of the Tables, by which it is indexed. They are equal for nearly all input.
type Variants [2]string

// VariantsOf computes a digest with each of the Tables.
func VariantsOf(compute func(Tables) string) Variants {
	return Variants{Current: compute(Current), Unicode15: compute(Unicode15)}
}

// Has reports whether a stored digest is one of the variants.
func (v Variants) Has(stored string) bool { return slices.Contains(v[:], stored) }

// Match returns the first of some stored digests that is one of the variants, or else the Current variant. Use it for
// a digest that the state machine compares with stored ones, because that knows no variants.
func (v Variants) Match(stored iter.Seq[string]) string {
	if v[Current] == v[Unicode15] {
		return v[Current]
	}
	for digest := range stored {
		if v.Has(digest) {
			return digest
		}
	}
	return v[Current]
}
