package reviewpage

import (
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/internal/change/compare"
)

func TestManyChangesOfOneKindCrowdOutNoOther(t *testing.T) {
	features := append(slices.Repeat([]compare.Difference{{Change: compare.Moved}}, 1000), compare.Difference{Change: compare.Added})
	order := byPriority(features, func(compare.Difference) bool { return true })
	if order[0] != 0 || !slices.Contains(order[:20], 1000) || len(slices.Compact(slices.Sorted(slices.Values(order)))) != len(features) {
		t.Errorf("the order begins with %v", order[:20])
	}
}
