package plans

import (
	"cmp"
	"slices"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/changelimit"
)

// suggestionsTitle introduces the suggestions of a plan.
const suggestionsTitle = "If such changes are normal, this configuration lets them pass the limits and signs:"

// Suggestion is configuration that is ready to paste.
type Suggestion struct {
	// Place says where it belongs, such as "layer roads in layers/roads.yaml".
	Place string   `json:"place"`
	Lines []string `json:"lines"`
	// Notes are sentences for the user that explain which changes the configuration in Lines would let through, and which
	// it would not. Notes are not meant to be pasted into the configuration.
	Notes []string `json:"notes,omitempty"`
}

// Limits returns the change limits that the layer's new data has to stay within (I29). For a layer's first data, it
// returns nil unless the layer has changeLimits.bounds, which can be checked without earlier data.
func (l *LayerData) Limits() changelimit.Set {
	if l.Unlimited || (!l.Replaced && !l.counts().First) {
		return nil
	}
	limits := l.LimitsBefore.With(l.Layer.Limits()...)
	if l.Feed {
		return limits.ForFeed()
	}
	return limits
}

// counts returns Counts. If nothing was counted, they say that the features were not compared.
func (l *LayerData) counts() changelimit.Counts {
	counts := *cmp.Or(l.Counts, &changelimit.Counts{})
	if l.Change.Invisible() && !counts.First && counts.To != nil && counts.To.Features == counts.Before {
		counts.To = nil // readers have this load already, whatever the bounds say
	}
	return counts
}

// boundedSigns returns the codes of the broken-export checks that changeLimits.bounds turns off.
func boundedSigns() []string {
	return []string{model.SignCountDropped, model.SignMostMoved, model.SignMostReplaced, model.SignOutliers}
}

// limitReplaces reports whether a limit that is stated both before and after takes the place of a sign.
func (l *LayerData) limitReplaces(code string) bool {
	limits := l.Limits()
	if limits.StatesBounds() && (len(l.LimitsBefore) > 0 || l.counts().First) {
		return slices.Contains(boundedSigns(), code)
	}
	switch code {
	case model.SignCountDropped:
		return l.LimitsBefore.StatesRemoved() && limits.StatesRemoved()
	case model.SignMostMoved:
		// The totals do not show moves, so without a comparison the limit cannot stand in for the sign.
		return l.LimitsBefore.StatesMoved() && limits.StatesMoved() && l.counts().Compared
	}
	return false
}

// limits adds a reason with the risk High to the plan for each change limit that the data in c exceeds.
func (d *differ) limits(s subject, c *LayerData) {
	for _, violation := range c.Limits().Violations(c.counts()) {
		d.raise(s, model.ReasonChangeLimit, model.RiskHigh, violation)
	}
}
