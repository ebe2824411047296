package capture

import (
	"fmt"
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model/exposure"
)

// I29.
func TestScopeLimitsItsBaselinesWithoutForgettingHiddenData(t *testing.T) {
	var earlier []Baseline
	for i := range 2 * maxHidden {
		earlier = append(earlier, Baseline{
			Columns: exposure.NewColumns(fmt.Sprint("column", i)), Rows: exposure.ParseRows(fmt.Sprint("year = ", i)), CaptureID: fmt.Sprint(i),
		})
	}
	hidden := Scope{Grants: []scopeGrant{{Columns: earlier[0].Columns}}}.hiddenOf(earlier)
	if len(hidden) != maxHidden || hidden[0].CaptureID != "1" || hidden[maxHidden-1].CaptureID != "" {
		t.Fatalf("the baselines are %+v", hidden)
	}
	for _, b := range earlier[1:] {
		if !slices.ContainsFunc(hidden, b.within) {
			t.Errorf("%+v is forgotten", b)
		}
	}
}
