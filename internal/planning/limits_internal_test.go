package planning

import (
	"testing"

	"github.com/honua-io/honua-gitops/internal/changelimit"
	"github.com/honua-io/honua-gitops/internal/datachange"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
	"github.com/honua-io/honua-gitops/reconciler/policy"
)

func TestLossRuleIsSuggestedOnlyForALimitedChangeThatWaits(t *testing.T) {
	rules := policy.Default("Production")
	rules.RemovedFeaturesRisk = policy.RemovedFeatures{Share: 0.2, Risk: model.RiskHigh}
	fallback, err := rules.Normalise()
	if err != nil {
		t.Fatal(err)
	}
	for name, test := range map[string]struct {
		limits      changelimit.Set
		risk        model.Risk
		suggestions int
	}{
		"no limits":            {nil, model.RiskHigh, 0},
		"within the limits":    {changelimit.Set{{Removed: changelimit.Any}}, model.RiskLow, 0},
		"held by the rule":     {changelimit.Set{{Removed: changelimit.Any}}, model.RiskHigh, 1},
		"exceeding the limits": {changelimit.Set{{}}, model.RiskLow, 1},
	} {
		var plan catalog.Plan
		Request{Environment: "production", Fallback: fallback}.suggestLossRule(&plan, []catalog.LayerData{{
			Layer: &model.Layer{}, Replaced: true, LimitsBefore: test.limits, Change: datachange.Summary{Risk: test.risk},
			Counts: &changelimit.Counts{Before: 100, After: 50, Removed: 50, Compared: true},
		}})
		if len(plan.Suggestions) != test.suggestions {
			t.Errorf("%s: got %+v", name, plan.Suggestions)
		}
	}
}
