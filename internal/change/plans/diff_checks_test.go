package plans

import (
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
)

// expectedChanges needs no dialect, so a list that was deployed before the upgrade does not count as added after it.
func TestExpectedChangesInEveryDialect(t *testing.T) {
	const listed = "expectedChanges: [Most-Moved, duplicates]"
	before := stopsWith(model.Dialect(4), "csv", listed)
	after := stopsWith(model.Dialect(5), "csv", listed)
	for _, parsed := range []parser.Parsed{before, after} {
		codes := parsed.Model.Services[0].Layers[0].ExpectedChanges()
		if len(parsed.Problems) > 0 || parsed.Dialect != model.Dialect(4) || !slices.Equal(codes, []string{"duplicates", "most-moved"}) {
			t.Errorf("%q in dialect %d; %v", codes, parsed.Dialect, parsed.Problems)
		}
	}
	for members, want := range map[string]model.Risk{
		listed: model.RiskLow, "expectedChanges: [duplicates, most-moved]": model.RiskLow, "expectedChanges: [duplicates]": model.RiskLow, "": model.RiskLow,
		"expectedChanges: [outliers]": model.RiskHigh,
	} {
		if plan := Diff(before.Model, stopsWith(model.Dialect(5), "csv", members).Model); plan.Risk != want {
			t.Errorf("%s: %v because of %v", members, plan.Risk, plan.Reasons)
		}
	}
}
