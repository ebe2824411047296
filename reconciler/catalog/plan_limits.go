package catalog

import (
	"cmp"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/changelimit"
	"github.com/honua-io/honua-gitops/internal/datachange"
	"github.com/honua-io/honua-gitops/internal/model"
)

// reasonChangeLimit is the code of a change that exceeds a limit.
const reasonChangeLimit = "change-limit"

// suggestionsTitle introduces the suggestions of a plan.
const suggestionsTitle = "If such changes are normal, this configuration lets them pass the limits and signs:"

// Suggestion is configuration that is ready to paste.
type Suggestion struct {
	// Place says where it belongs, such as "layer roads in layers/roads.yaml".
	Place string   `json:"place"`
	Lines []string `json:"lines"`
}

// Limits returns the change limits that the change has to stay within (I29). A first version of the data has none.
func (l *LayerData) Limits() changelimit.Set {
	if !l.Replaced || l.Unlimited {
		return nil
	}
	limits := l.LimitsBefore.With(l.Layer.Limits()...)
	if l.Feed {
		return limits.ForFeed()
	}
	return limits
}

// counts returns Counts. If nothing was counted, they say that the features were not compared.
func (l *LayerData) counts() changelimit.Counts { return *cmp.Or(l.Counts, &changelimit.Counts{}) }

// limitReplaces reports whether a limit that is stated both before and after takes the place of a sign.
func (l *LayerData) limitReplaces(code string) bool {
	switch code {
	case model.SignCountDropped:
		return l.LimitsBefore.StatesRemoved() && l.Limits().StatesRemoved()
	case model.SignMostMoved:
		// The totals do not show moves, so without a comparison the limit cannot stand in for the sign.
		return l.LimitsBefore.StatesMoved() && l.Limits().StatesMoved() && l.counts().Compared
	}
	return false
}

// limits adds a reason for each limit that a change exceeds, and the configuration with which it would pass.
func (d *differ) limits(s subject, c *LayerData) {
	limits := c.Limits()
	if len(limits) == 0 {
		return
	}
	for _, violation := range limits.Violations(c.counts()) {
		d.raise(s, reasonChangeLimit, model.RiskHigh, violation)
	}
	if lines := c.suggestedLines(); len(lines) > 0 {
		d.plan.Suggestions = append(d.plan.Suggestions, Suggestion{Place: "layer " + c.Layer.ID + " in " + c.Layer.Pos.File, Lines: lines})
	}
}

// suggestedLines returns the keys with which the layer would let the change pass, in the syntax of its file. They replace
// the keys that it has.
func (l *LayerData) suggestedLines() (lines []string) {
	syntax := changelimit.JSON
	separator := ","
	if isYAML(fold(l.Layer.Pos.File)) {
		syntax = changelimit.YAML
		separator = ""
	}
	own := *cmp.Or(l.Layer.ChangeLimits, new(l.Layer.DefaultLimits()))
	if l.Feed {
		own = own.ForFeed()
	}
	limits, raised := own.Suggest(l.counts())
	if raised {
		lines = append(lines, syntax.Quote(changeLimitsKey)+": "+limits.Format(syntax)+separator)
	}

	expected := l.Layer.ExpectedChanges()
	listed := len(expected)
	for _, sign := range l.Change.Signs {
		replaced := (sign.Code == model.SignCountDropped && limits.Removed != "") || (sign.Code == model.SignMostMoved && limits.Moved != "")
		if sign.Status == datachange.SignRaised && !replaced && !slices.Contains(expected, sign.Code) {
			expected = append(expected, sign.Code)
		}
	}
	if len(expected) == listed {
		return lines
	}
	for i, code := range expected {
		expected[i] = syntax.Quote(code)
	}
	return append(lines, syntax.Quote(model.ExpectedChangesKey)+": ["+strings.Join(expected, ", ")+"]"+separator)
}
