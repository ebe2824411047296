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
