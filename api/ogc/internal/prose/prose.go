// Package prose finds the paragraphs and the URLs in plain text. It does not interpret any markup.
package prose

import (
	"net/url"
	"strings"

	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
)

var (
	blankLines = lazyregexp.New(`\n\s*\n`)
	// webAddress matches a URL. The match ends at white space, a quotation mark, or CJK punctuation, because Chinese and
	// Japanese text has no space after a URL.
	webAddress = lazyregexp.New(`\b(?i:https?)://[^\s\pZ\pC\p{Pi}\p{Pf}<>"„\x60\x{3001}-\x{303F}（），；！？]+`)
)

// Span is a piece of a text.
type Span struct {
	Text string
	// IsLink means that Text is an http or https URL.
	IsLink bool
}

// Paragraphs splits a text at its blank lines.
func Paragraphs(text string) (paragraphs []string) {
	for _, part := range blankLines().Split(text, -1) {
		part = strings.TrimSpace(part)
		if part != "" {
			paragraphs = append(paragraphs, part)
		}
	}
	return paragraphs
}

// Spans splits text into URLs and the plain text between them.
func Spans(text string) (spans []Span) {
	done := 0
	for _, at := range webAddress().FindAllStringIndex(text, -1) {
		address := withoutPunctuation(text[at[0]:at[1]])
		if parsed, err := url.Parse(address); err != nil || parsed.Hostname() == "" {
			continue
		}
		spans = append(spans, Span{Text: text[done:at[0]]}, Span{Text: address, IsLink: true})
		done = at[0] + len(address)
	}
	return append(spans, Span{Text: text[done:]})
}

// withoutPunctuation strips the surrounding sentence's punctuation from a URL: everything from the first unmatched closing
// bracket on, and any trailing punctuation marks.
func withoutPunctuation(address string) string {
	depth := 0
	for at, character := range address {
		switch character {
		case '(', '[':
			depth++
		case ')', ']':
			depth--
		}
		if depth < 0 {
			address = address[:at]
			break
		}
	}
	return strings.TrimRight(address, ".,;:!?'*")
}
