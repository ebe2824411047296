// Package excerpt shortens long texts for messages.
package excerpt

import (
	"strconv"
	"strings"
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

// MaxQuoted is how many bytes of a file's text a message repeats.
const MaxQuoted = 64

// Quote quotes a text for a message, and cuts it after MaxQuoted bytes. The ellipsis follows the closing quote.
func Quote(text string) string {
	if len(text) <= MaxQuoted {
		return strconv.Quote(text)
	}
	return strconv.Quote(strings.ToValidUTF8(text[:MaxQuoted], "")) + ellipsis
}
