package profile

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// indexEmail returns the byte offset of the first email address in text, or -1.
// It takes linear time, because neither half of an address can reach across another @.
func indexEmail(text string) int {
	for from := 0; ; {
		at := strings.IndexByte(text[from:], '@')
		if at < 0 {
			return -1
		}
		at += from
		start := len(strings.TrimRightFunc(text[:at], inLocalPart))
		if start < at && startsWithDomain(text[at+1:]) {
			return start
		}
		from = at + 1
	}
}

func startsWithDomain(text string) bool {
	rest := strings.TrimLeftFunc(text, inDomain)
	domain := strings.TrimRight(text[:len(text)-len(rest)], ".-") // the end of a sentence
	dot := strings.LastIndexByte(domain, '.')
	if dot <= 0 {
		return false
	}
	isImageScale := dot == 2 && isDigit(domain[0]) && domain[1] == 'x' // icon@2x.png
	topLevel := domain[dot+1:]
	first, size := utf8.DecodeRuneInString(topLevel)
	return !isImageScale && unicode.IsLetter(first) && len(topLevel) > size
}

func inDomain(r rune) bool {
	return unicode.IsLetter(r) || unicode.IsDigit(r) || r == '.' || r == '-'
}

func inLocalPart(r rune) bool {
	return inDomain(r) || r == '_' || r == '+' || r == '%'
}
