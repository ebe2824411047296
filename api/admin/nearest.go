package admin

import (
	"iter"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/syntax/spelling"
)

// maxSuggestions is the maximum number of names that an error suggests.
const maxSuggestions = 3

// maxCandidates is the maximum number of names that are compared.
const maxCandidates = 5000

// nearest returns the known names that a name may stand for: those that begin with it, and then similar ones.
func nearest(name string, known iter.Seq[string]) []string {
	var completions, others []string
	for candidate := range known {
		if len(completions)+len(others) == maxCandidates {
			break
		}
		if name != "" && strings.HasPrefix(strings.ToLower(candidate), strings.ToLower(name)) {
			completions = append(completions, candidate)
		} else {
			others = append(others, candidate)
		}
	}
	names := slices.Concat(completions, spelling.Similar(name, others))
	return names[:min(len(names), maxSuggestions)]
}
