package admin

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/syntax/levenshtein"
)

// suggested is the greatest number of names that an error suggests.
const suggested = 3

// compared is the greatest number of names that are compared.
const compared = 5000

// nearest returns the known names that are similar to a name, the best first:
// those that begin with it, and then those that differ in a few letters.
// Equally good ones keep their order.
func nearest(name string, known iter.Seq[string]) []string {
	type candidate struct {
		name string
		far  int
	}
	limit := 1 + max(2, len(name)/3)
	name = strings.ToLower(name)
	var found []candidate
	n := 0
	for k := range known {
		n++
		if n > compared {
			break
		}
		far := limit
		if len(name) <= maxName {
			far = levenshtein.Distance(name, strings.ToLower(k), limit)
		}
		if name != "" && strings.HasPrefix(strings.ToLower(k), name) {
			far = 0
		}
		if far < limit {
			found = append(found, candidate{k, far})
		}
	}
	slices.SortStableFunc(found, func(a, b candidate) int { return cmp.Compare(a.far, b.far) })
	var names []string
	for _, f := range found[:min(len(found), suggested)] {
		names = append(names, f.name)
	}
	return names
}
