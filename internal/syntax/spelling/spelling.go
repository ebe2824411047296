// Package spelling finds the known names that a mistyped name may stand for.
package spelling

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/agnivade/levenshtein"

	"github.com/honua-io/honua-gitops/internal/syntax/excerpt"
)

// maxLength is the length of the longest name that gets suggestions. Comparing two names takes quadratic time.
const maxLength = 256

// Similar returns the known names that differ from name by a few characters, regardless of case. The nearest comes
// first, and equally near ones keep their order.
func Similar(name string, known []string) []string {
	length := utf8.RuneCountInString(name)
	if length > maxLength {
		return nil
	}
	name = strings.ToLower(name)
	maxEdits := max(min(2, length/2), length/3)
	byEdits := make([][]string, maxEdits+1)
	for _, candidate := range known {
		if utf8.RuneCountInString(candidate) > length+maxEdits {
			continue
		}
		if edits := levenshtein.ComputeDistance(name, strings.ToLower(candidate)); edits <= maxEdits {
			byEdits[edits] = append(byEdits[edits], candidate)
		}
	}
	return slices.Concat(byEdits...)
}

// Suggest returns `; did you mean "x"?` for the known name that is nearest to name, or "" if none is similar.
func Suggest(name string, known []string) string {
	similar := Similar(name, known)
	if len(similar) == 0 {
		return ""
	}
	return "; did you mean " + excerpt.Quote(similar[0]) + "?"
}
