package config

import (
	"strings"

	"github.com/honua-io/honua-gitops/internal/syntax/levenshtein"
)

// nearest returns the candidate that is most similar to name, regardless of case, or "" if none looks like a typing
// mistake.
func nearest(name string, candidates []string) string {
	best, limit := "", max(2, len(name)/3)+1
	for _, candidate := range candidates {
		if d := levenshtein.Distance(strings.ToLower(name), strings.ToLower(candidate), limit); d < limit {
			best, limit = candidate, d
		}
	}
	return best
}
