package reviewpage

import (
	"slices"

	"github.com/honua-io/honua-gitops/internal/change/compare"
)

// byPriority returns the positions of some features in the order in which they get room on a page. The first of the list,
// which are flagged or the largest, come first. Then each kind of change gets its turn, so that none crowds out another.
func byPriority(features []compare.Difference, isEdit func(compare.Difference) bool) []int {
	const leading = 10
	var first, flagged, last []int
	byKind := map[string][]int{}
	for i, d := range features {
		switch {
		case i < leading:
			first = append(first, i)
		case len(d.Signs) > 0:
			flagged = append(flagged, i)
		case isEdit(d):
			byKind[d.Change] = append(byKind[d.Change], i)
		default:
			last = append(last, i)
		}
	}
	turns := interleave(flagged, byKind[compare.Moved], byKind[compare.Removed], byKind[compare.Changed], byKind[compare.Added])
	return slices.Concat(first, turns, last)
}

// interleave merges lists in rounds. Each round takes about a hundred items from all over each list.
func interleave(lists ...[]int) (merged []int) {
	const perRound = 100
	total := len(slices.Concat(lists...))
	for round := 0; len(merged) < total; round++ {
		for step := range perRound {
			for _, list := range lists {
				stride := (len(list) + perRound - 1) / perRound
				if at := round + step*stride; round < stride && at < len(list) {
					merged = append(merged, list[at])
				}
			}
		}
	}
	return merged
}
