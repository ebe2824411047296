package levenshtein

import (
	"strings"

	"github.com/honua-io/honua-gitops/internal/syntax/excerpt"
)

// Suggest is `; did you mean "x"?` for the known name that is nearest to name, or nothing if none is near.
func Suggest(name string, known []string) string {
	best, distance := "", 1+max(min(2, len(name)/2), len(name)/3)
	for _, candidate := range known {
		if d := Distance(strings.ToLower(name), strings.ToLower(candidate), distance); d < distance {
			best, distance = candidate, d
		}
	}
	if best == "" {
		return ""
	}
	return "; did you mean " + excerpt.Quote(best) + "?"
}
