// Package terminal makes texts from elsewhere safe to print on a terminal.
package terminal

import (
	"strings"
	"unicode"
)

// Safe replaces control characters, because escape sequences could control the
// terminal. It keeps line feeds and tabs.
func Safe(text string) string {
	return strings.Map(func(r rune) rune {
		if r == '\n' || r == '\t' || unicode.IsPrint(r) {
			return r
		}
		return '\uFFFD'
	}, text)
}
