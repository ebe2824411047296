package admin

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/syntax/levenshtein"
)

// maxSuggestions is the maximum number of names that an error suggests.
const maxSuggestions = 3

// maxCandidates is the maximum number of names that are compared.
const maxCandidates = 5000

// nearest returns the known names that are similar to a name, the best first:
// those that begin with it, and then those that differ in a few letters.
// Equally good ones keep their order.
func nearest(name string, known iter.Seq[string]) []string {
	type candidate struct {
		name     string
		distance int
	}
	limit := 1 + max(2, len(name)/3)
	name = strings.ToLower(name)
	var found []candidate
	n := 0
	for k := range known {
		n++
		if n > maxCandidates {
			break
		}
		distance := limit
		if len(name) <= maxName {
			distance = levenshtein.Distance(name, strings.ToLower(k), limit)
		}
		if name != "" && strings.HasPrefix(strings.ToLower(k), name) {
			distance = 0
		}
		if distance < limit {
			found = append(found, candidate{k, distance})
		}
	}
	slices.SortStableFunc(found, func(a, b candidate) int { return cmp.Compare(a.distance, b.distance) })
	var names []string
	for _, f := range found[:min(len(found), maxSuggestions)] {
		names = append(names, f.name)
	}
	return names
}
