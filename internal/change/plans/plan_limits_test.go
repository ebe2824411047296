package plans

import (
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/changelimit"
)

// I29: the data of a commit must stay within both the old and the new limits.
func TestCommitCannotRaiseTheLimitsOfItsOwnData(t *testing.T) {
	strict := changelimit.Limits{Removed: "1"}
	lax := changelimit.Limits{Removed: changelimit.Any}
	loss := changelimit.Counts{Before: 100, After: 50, Removed: 50, Compared: true}
	for name, test := range map[string]struct {
		before, after changelimit.Limits
		change        func(*LayerData)
		wantHeld      bool
	}{
		"it raises the limit":   {strict, lax, func(*LayerData) {}, true},
		"it removes the limits": {strict, lax, func(d *LayerData) { d.Layer.ChangeLimits = nil }, true},
		"it lowers the limit":   {lax, strict, func(*LayerData) {}, true},
		"it was raised before":  {lax, lax, func(*LayerData) {}, false},
		"the first data":        {strict, strict, func(d *LayerData) { d.Replaced = false }, false},
		"a rollback":            {strict, strict, func(d *LayerData) { d.Unlimited = true }, false},
		"the default limits":    {change: func(*LayerData) {}, wantHeld: true},
		"a feed":                {change: func(d *LayerData) { d.Feed = true }},
	} {
		data := LayerData{Layer: &model.Layer{ChangeLimits: &test.after}, LimitsBefore: changelimit.Set{test.before}, Replaced: true}
		test.change(&data)
		if violations := data.Limits().Violations(loss); (len(violations) > 0) != test.wantHeld {
			t.Errorf("%s: the violations are %q", name, violations)
		}
	}
}
