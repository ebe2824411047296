// Package excerpt shortens long texts for messages.
package excerpt

import (
	"strconv"
	"strings"
	"unicode/utf8"
)

const ellipsis = "…"

// Bytes cuts a text after limit bytes, and marks the cut with an ellipsis. It leaves no broken character there.
func Bytes(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	return strings.ToValidUTF8(text[:limit], "") + ellipsis
}

// Runes cuts a text after limit characters, and marks the cut with an ellipsis.
func Runes(text string, limit int) string {
	count := 0
	for at := range text {
		if count == limit {
			return text[:at] + ellipsis
		}
		count++
	}
	return text
}

// Fit is like Runes, but the ellipsis counts towards the limit, which must be positive.
func Fit(text string, limit int) string {
	if utf8.RuneCountInString(text) <= limit {
		return text
	}
	return Runes(text, limit-1)
}

// MaxQuoted is the maximum number of bytes that a message quotes from a file.
const MaxQuoted = 64

// Quote quotes text for a message. If text is longer than MaxQuoted bytes, it is truncated, and an ellipsis follows
// the closing quote.
func Quote(text string) string {
	if len(text) <= MaxQuoted {
		return strconv.Quote(text)
	}
	return strconv.Quote(strings.ToValidUTF8(text[:MaxQuoted], "")) + ellipsis
}
