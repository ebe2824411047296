// Package terminal makes untrusted strings safe to print on a terminal.
package terminal

import (
	"strings"
	"unicode"
)

// Sanitize replaces control characters, because escape sequences could control the
// terminal. It keeps line feeds and tabs.
func Sanitize(text string) string {
	return strings.Map(func(r rune) rune {
		if r == '\n' || r == '\t' || unicode.IsPrint(r) {
			return r
		}
		return '\uFFFD'
	}, text)
}

// Line is Sanitize for text inside a line of output, such as somebody's reason. A line break in it could forge further lines.
func Line(text string) string { return Sanitize(strings.ReplaceAll(text, "\n", " ")) }
