package planning

import (
	"testing"

	"github.com/honua-io/honua-gitops/internal/change/changelimit"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

func TestAdviceNeedsCountsLimitsAndARiskReason(t *testing.T) {
	// A loss of 10 % exceeds the default limit of 5 %.
	loss := changelimit.Counts{Before: 100, After: 90, Removed: 10, Compared: true}
	tests := []struct {
		name   string
		edit   func(*catalog.Plan, *catalog.LayerData)
		advice int
	}{
		{"a load that exceeds a limit", func(*catalog.Plan, *catalog.LayerData) {}, 1},
		{"the features were not counted", func(_ *catalog.Plan, d *catalog.LayerData) { d.Counts = nil }, 0},
		{"the layer has no limits", func(_ *catalog.Plan, d *catalog.LayerData) { d.Layer.ChangeLimits = nil }, 0},
		{"only another layer raises the risk", func(p *catalog.Plan, _ *catalog.LayerData) { p.Reasons[0].Subject = "roads" }, 0},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			layer := &model.Layer{ID: "parcels", ChangeLimits: &changelimit.Limits{Dialect: changelimit.NewestRules}}
			data := catalog.LayerData{Layer: layer, Replaced: true, Counts: &loss}
			plan := catalog.Plan{Reasons: []catalog.Reason{{Subject: "parcels", Code: "change-limit"}}}
			test.edit(&plan, &data)
			Request{Environment: "production"}.addAdvice(&plan, []catalog.LayerData{data})
			if len(plan.Suggestions) != test.advice {
				t.Errorf("suggestions: %v, want %d", plan.Suggestions, test.advice)
			}
		})
	}
}
