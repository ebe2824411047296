package planning

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/plans"
)

// I40
func TestAllLayersStayPrivateIfTheListDoesNotFitACommand(t *testing.T) {
	for size, fits := range map[int]bool{64 << 10: true, 64<<10 + 1: false} {
		entries := EncodeWithheld([]plans.Withheld{{Layer: strings.Repeat("a", size)}})
		if isAll := slices.Equal(entries, []string{fsm.AllLayers}); isAll == fits {
			t.Errorf("%d bytes: all layers are private: %t", size, isAll)
		}
	}
}

// I40
func TestHeadPublishesOnlyWhatItShowsAndNobodyRefused(t *testing.T) {
	withheld := []plans.Withheld{
		{Layer: "fewer", Columns: []string{"a", "b"}}, {Layer: "refused"}, {Layer: "removed", Columns: []string{"a"}}, {Layer: "returned"}, {Layer: "shown"},
	}
	byHead := []plans.Withheld{{Layer: "fewer", Columns: []string{"b", "c"}}, {Layer: "removed"}, {Layer: "returned", Columns: []string{"a"}}}
	got := fmt.Sprint(StillWithheld(withheld, byHead, func(layer string) bool { return layer == "refused" }))
	if want := "[{fewer [b]} {refused []} {removed [a]} {returned [a]}]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
