// Package untrusted checks text from repositories and servers, and makes it safe to show.
package untrusted

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Clean makes text of a commit safe to show: valid UTF-8, no control or direction
// characters except line breaks and tabs, at most limit runes, no space around it.
func Clean(text string, limit int) string {
	var clean strings.Builder
	runes := 0
	for _, r := range strings.ToValidUTF8(text, "\uFFFD") {
		if runes == limit {
			break
		}
		if r != '\n' && r != '\t' && (unicode.IsControl(r) || unicode.In(r, unicode.Bidi_Control)) {
			continue
		}
		clean.WriteRune(r)
		runes++
	}
	return strings.TrimSpace(clean.String())
}

// Printable returns a path for messages. It is quoted if it has characters that do not show.
func Printable(path string) string {
	if len(path) > 256 {
		path = path[:256] + "…"
	}
	if utf8.ValidString(path) && !strings.ContainsFunc(path, IsHidden) {
		return path
	}
	return fmt.Sprintf("%+q", path)
}

// IsHidden reports characters that do not show, or that change how others show.
func IsHidden(r rune) bool {
	if r < utf8.RuneSelf {
		return unicode.IsControl(r)
	}
	return unicode.IsControl(r) || unicode.In(r, unicode.Cf, unicode.Zl, unicode.Zp, unicode.Co, unicode.Cs) || r == utf8.RuneError
}

// IsControl reports the control characters of ASCII.
func IsControl(r rune) bool { return r < 0x20 || r == 0x7f }

// IsObjectName reports whether text is the full name of an object: 40 hexadecimal digits in lower case.
func IsObjectName(text string) bool {
	return len(text) == 40 && strings.Trim(text, "0123456789abcdef") == ""
}
