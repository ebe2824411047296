package planning

import (
	"testing"

	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/changelimit"
)

func TestAdviceNeedsCountsLimitsAndARiskReason(t *testing.T) {
	// A loss of 10 % exceeds the default limit of 5 %.
	loss := changelimit.Counts{Before: 100, After: 90, Removed: 10, Compared: true}
	tests := []struct {
		name   string
		edit   func(*plans.Plan, *plans.LayerData)
		advice int
	}{
		{"a load that exceeds a limit", func(*plans.Plan, *plans.LayerData) {}, 1},
		{"the features were not counted", func(_ *plans.Plan, d *plans.LayerData) { d.Counts = nil }, 0},
		{"the layer has no limits", func(_ *plans.Plan, d *plans.LayerData) { d.Layer.ChangeLimits = nil }, 0},
		{"only another layer raises the risk", func(p *plans.Plan, _ *plans.LayerData) { p.Reasons[0].Subject = "roads" }, 0},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			layer := &model.Layer{ID: "parcels", ChangeLimits: &changelimit.Limits{Dialect: changelimit.NewestRules}}
			data := plans.LayerData{Layer: layer, Replaced: true, Counts: &loss}
			plan := plans.Plan{Reasons: []plans.Reason{{Subject: "parcels", Code: "change-limit"}}}
			test.edit(&plan, &data)
			Request{Environment: "production"}.addAdvice(&plan, []plans.LayerData{data})
			if len(plan.Suggestions) != test.advice {
				t.Errorf("suggestions: %v, want %d", plan.Suggestions, test.advice)
			}
		})
	}
}
