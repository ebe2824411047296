package planning

import (
	"fmt"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/changelimit"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
	"github.com/honua-io/honua-gitops/reconciler/policy"
)

// RetainedLimits returns the entries of the change limits in effect, for model.Model.WithLimits. After a deployment it
// returns "", because the active version then has them all.
func RetainedLimits(env *fsm.Environment) string {
	if env.Active == nil || env.Active.Kind == fsm.Deploy {
		return ""
	}
	return env.Active.ChangeLimits
}

// suggestLossRule completes the suggestions of a plan if the policy's rule for removed features would still hold a change.
func (r Request) suggestLossRule(plan *catalog.Plan, changes []catalog.LayerData) {
	rule := policy.LossIn(r.policyOf(r.Before))
	share := rule.Share
	for _, c := range changes {
		held := c.Change.Risk > model.RiskLow
		if c.Counts == nil || len(c.Limits()) == 0 || (!held && len(c.Limits().Exceeded(*c.Counts)) == 0) {
			continue
		}
		if exact, suggested := c.Counts.LossShare(); exact > rule.Share {
			share = max(share, suggested)
		}
	}
	if share > rule.Share && rule.Risk > model.RiskLow {
		plan.Suggestions = append(plan.Suggestions, catalog.Suggestion{
			Place: "the policy of " + r.Environment + ", which applies to all its layers",
			Lines: []string{fmt.Sprintf("removedFeaturesRisk: { share: %g, risk: %s }", share, rule.Risk)},
		})
	}
}

// warnOfDefaultLimits adds a warning for each default limit that the capture of a layer without limits exceeds.
func warnOfDefaultLimits(plan *catalog.Plan, changes []catalog.LayerData) {
	for _, c := range changes {
		if c.Counts == nil || len(c.Limits()) > 0 {
			continue
		}
		defaults := changelimit.Set{c.Layer.DefaultLimits()}
		if c.Feed {
			defaults = defaults.ForFeed()
		}
		for _, violation := range defaults.Violations(*c.Counts) {
			plan.Warnings = append(plan.Warnings, c.Layer.ID+": "+violation+
				". Such a capture needs approval from the first deployment after the upgrade on, unless the layer's changeLimits allow it")
		}
	}
}

// announceDefaultLimits warns in the plan with which layers that are captured already get change limits.
func (r Request) announceDefaultLimits(plan *catalog.Plan) {
	layers := newlyLimited(r.Before.Model, r.After.Model)
	if len(layers) == 0 {
		return
	}
	var last map[string]changelimit.Counts
	if r.Signs.LastCaptures != nil {
		last = r.Signs.LastCaptures()
	}
	var wouldWait []string
	for _, layer := range layers {
		limits := layer.Limits()
		if r.Signs.IsFeed(layer.ID) {
			limits = limits.ForFeed()
		}
		if counts, found := last[strings.ToLower(layer.ID)]; found && len(limits.Violations(counts)) > 0 {
			wouldWait = append(wouldWait, layer.ID)
		}
	}
	var defaults changelimit.Limits
	text := fmt.Sprintf("from this deployment on, captured layers have change limits. By default, a capture needs approval if it removes more than %s "+
		"of a layer's features, or adds, moves or changes more than %s", defaults.Of(changelimit.Removed), defaults.Of(changelimit.Added))
	if len(wouldWait) > 0 {
		text += ". The last capture of " + ListNames(wouldWait) + " would have waited: see honua capture list LAYER, and set changeLimits"
	}
	plan.Warnings = append(plan.Warnings, text)
}

// newlyLimited returns the layers of after that are captured in both models, and have limits only in after.
func newlyLimited(before, after *model.Model) (layers []*model.Layer) {
	if before == nil || after == nil {
		return nil
	}
	unlimited := map[string]bool{}
	for _, l := range layersWithSources(before) {
		if l.source != nil && l.source.Capture != nil && len(l.layer.Limits()) == 0 {
			unlimited[strings.ToLower(l.layer.ID)] = true
		}
	}
	if len(unlimited) == 0 {
		return nil
	}
	for _, l := range layersWithSources(after) {
		if unlimited[strings.ToLower(l.layer.ID)] && l.layer.ChangeLimits != nil {
			layers = append(layers, l.layer)
		}
	}
	return layers
}
