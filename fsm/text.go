package fsm

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/fsm/format"
)

// textRules quotes strings and compares them case-insensitively. Go does both by Unicode tables that change between its
// releases, so nodes that were built with different releases would diverge (I11). Pinned rules use none of those tables.
// The others remain for the formats that were released with them.
type textRules struct{ pinned bool }

func textRulesOf(enabledFormat uint32) textRules {
	return textRules{pinned: enabledFormat >= format.PinnedUnicode}
}

func (c *change) text() textRules { return textRulesOf(c.meta.Format) }

// lower is strings.ToLower.
func (t textRules) lower(s string) string {
	if !t.pinned {
		return strings.ToLower(s)
	}
	return pinnedLower(s)
}

// equalFold is strings.EqualFold.
func (t textRules) equalFold(a, b string) bool {
	if !t.pinned {
		return strings.EqualFold(a, b)
	}
	return pinnedEqualFold(a, b)
}

// pinnedLower and pinnedEqualFold agree with Go's tables if a string is ASCII, so ids and hashes need no format.
func pinnedLower(s string) string { return strings.Map(lowerRune, s) }

func pinnedEqualFold(a, b string) bool { return strings.Map(foldRune, a) == strings.Map(foldRune, b) }

// quote is strconv.Quote.
func (t textRules) quote(s string) string { return t.reescape(strconv.Quote(s)) }

// escapeOrNonASCII also matches an escaped backslash, so that a "u" after it is not taken for an escape.
var escapeOrNonASCII = regexp.MustCompile(`\\\\|\\u[0-9a-f]{4}|\\U[0-9a-f]{8}|[^\x00-\x7f]`)

// reescape rewrites a message that may have the output of %q, even from a library. Go's tables decide only whether %q
// writes a non-ASCII character as it is or as an escape. The result has an escape if and only if the character is invisible.
func (t textRules) reescape(message string) string {
	if !t.pinned {
		return message
	}
	return escapeOrNonASCII.ReplaceAllStringFunc(message, func(match string) string {
		r, _, _, err := strconv.UnquoteChar(match, 0)
		switch {
		case err != nil || r <= 0x7f:
			return match
		case !isInvisible(r):
			return string(r)
		case r <= 0xffff:
			return fmt.Sprintf(`\u%04x`, r)
		}
		return fmt.Sprintf(`\U%08x`, r)
	})
}

// whiteSpace has the characters that strings.TrimSpace removes. They are the same in every release of Go so far, so the
// list serves all formats.
const whiteSpace = "\t\n\v\f\r \u0085\u00a0\u1680\u2000\u2001\u2002\u2003\u2004\u2005\u2006\u2007\u2008\u2009\u200a" +
	"\u2028\u2029\u202f\u205f\u3000"

func isSpace(r rune) bool { return strings.ContainsRune(whiteSpace, r) }

func trimSpace(s string) string { return strings.TrimFunc(s, isSpace) }
