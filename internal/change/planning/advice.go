package planning

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/change/policy"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/changelimit"
)

// Advice suggests changeLimits and expectedChanges under which the recent captures of a layer would have needed no
// approval. `published` describes those captures, newest first. Advice returns nil if it has no change to suggest.
func Advice(state *fsm.State, environment string, layer *model.Layer, published []changelimit.Record) []plans.Suggestion {
	a := captureRequest(state, environment).advisor(layer, false)
	a.records = published
	suggestions, _ := a.advise()
	return suggestions
}

// addAdvice adds suggested changeLimits and expectedChanges to plan. It considers the layers that have change limits and
// whose new data raise the risk: by exceeding a limit, removing many features, or looking like a broken export.
func (r Request) addAdvice(plan *plans.Plan, changes []plans.LayerData) {
	reasons := map[string][]string{}
	for _, reason := range plan.Reasons {
		isSign := model.SignDialect(reason.Code) != 0
		if isSign || reason.Code == model.ReasonChangeLimit || reason.Code == model.ReasonFeaturesRemoved {
			reasons[reason.Subject] = append(reasons[reason.Subject], reason.Code)
		}
	}
	for _, c := range changes {
		if c.Counts == nil || len(c.Limits()) == 0 || len(reasons[c.Layer.ID]) == 0 {
			continue
		}
		a := r.advisor(c.Layer, c.Feed)
		a.records = slices.Concat([]changelimit.Record{{Counts: *c.Counts, Reasons: reasons[c.Layer.ID]}}, c.History)
		a.reviewing = true
		suggestions, passes := a.advise()
		plan.Suggestions = append(plan.Suggestions, suggestions...)
		if !passes && r.capturing {
			plan.Warnings = append(plan.Warnings, fmt.Sprintf("%s: no limits are suggested for this load, because it may be damaged. "+
				"If it is right, approve it: honua capture list %[1]s -e %s then suggests limits that fit it", c.Layer.ID, r.Environment))
		}
	}
}

// advisor suggests changeLimits and expectedChanges for one layer.
type advisor struct {
	layer  *model.Layer
	isFeed bool
	// `records` describes the layer's recent loads, newest first. If `reviewing` is true, the newest load is still under
	// review. All other loads were published.
	records   []changelimit.Record
	reviewing bool

	lossRule policy.RemovedFeatures
	// keepsLossRule means that lossRule (the policy's removedFeaturesRisk) applies even to a layer that sets its own
	// limit on removed features. If it is false, the layer's limit replaces lossRule.
	keepsLossRule bool
}

func (r Request) advisor(layer *model.Layer, isFeed bool) *advisor {
	return &advisor{
		layer: layer, isFeed: isFeed,
		lossRule: policy.LossIn(r.policyOf(r.Before)), keepsLossRule: r.hasOwnLossRule(),
	}
}

// advise returns at most one suggestion. `passes` says whether the newest load would stay within the layer's limits
// after the suggestion, if any, has been applied.
func (a *advisor) advise() (suggestions []plans.Suggestion, passes bool) {
	if len(a.records) == 0 {
		return nil, true
	}
	own := a.ownLimits()
	changes := a.changes()
	limits := own.Suggest(changes)
	passes = limits.Passes(changes[0])
	signs := a.signsToExpect(passes)
	if slices.Contains(signs, model.SignDuplicates) && limits.Added == "" && limits.Bounds == nil {
		limits.Added = limits.Of(changelimit.Added) // state the default limit, which expecting duplicates would turn off
	}
	if limits.Equal(own) && len(signs) == 0 {
		return nil, passes
	}
	return []plans.Suggestion{{
		Place: "layer " + a.layer.ID + " in " + a.layer.Pos.File,
		Lines: a.lines(limits, signs),
		Notes: a.notes(limits, passes),
	}}, passes
}

// ownLimits returns the layer's configured or default limits, as the cluster would enforce them after the next
// deployment. After an upgrade, that may differ from how it enforces them for the active version.
func (a *advisor) ownLimits() changelimit.Limits {
	own := a.layer.DefaultLimits()
	if a.layer.ChangeLimits != nil {
		own = *a.layer.ChangeLimits
	}
	own.Dialect = changelimit.NewestRules
	if a.isFeed {
		return own.ForFeed()
	}
	return own
}

// changes converts a.records to the input of Limits.Suggest. It sets NeedsRemoved or NeedsBounds on a load that would
// need approval unless the layer set changeLimits.removed or changeLimits.bounds.
func (a *advisor) changes() []changelimit.Change {
	own := a.ownLimits()
	movesFreely := own.Expects.MostMoved || own.Moved != ""
	changes := make([]changelimit.Change, len(a.records))
	for i, record := range a.records {
		has := func(code string) bool { return slices.Contains(record.Reasons, code) }
		changes[i] = changelimit.Change{
			Counts:       record.Counts,
			Published:    i > 0 || !a.reviewing,
			NeedsRemoved: !a.keepsLossRule && a.tripsLossRule(record),
			NeedsBounds:  (has(model.SignMostMoved) && !movesFreely) || (has(model.SignMostReplaced) && !own.Expects.MostReplaced),
		}
	}
	return changes
}

func (a *advisor) tripsLossRule(record changelimit.Record) bool {
	c := record.Counts
	return a.lossRule.Of(max(c.Removed, c.Before-c.After), c.Before) > model.RiskLow
}

// signsToExpect returns the signs of a broken export that appear to be normal for the layer, and should be added to its
// expectedChanges. A sign is normal if at least two earlier loads had it. If the newest load stays within the suggested
// limits (newestPasses), each of its signs is normal too, even if no earlier load had that sign.
func (a *advisor) signsToExpect(newestPasses bool) (signs []string) {
	// Never suggest the following signs. Listing one in expectedChanges would let a load remove all features, or move
	// them anywhere, without approval. The advisor suggests changeLimits for such loads instead.
	replaced := []string{model.SignCountDropped, model.SignMostMoved, model.SignMostReplaced, model.SignOutliers}
	expected := a.layer.ExpectedChanges()
	for _, code := range model.SignCodes() {
		if model.GuardsPrivateData(code) || slices.Contains(replaced, code) || model.ExpectsSign(expected, code) {
			continue
		}
		if code == model.SignNotCompared && a.records[0].Counts.Compared { // listing it excuses only a layer that is too large
			continue
		}
		earlier := 0
		for _, record := range a.records[1:] {
			if slices.Contains(record.Reasons, code) {
				earlier++
			}
		}
		if earlier > 1 || (newestPasses && slices.Contains(a.records[0].Reasons, code)) {
			signs = append(signs, code)
		}
	}
	return signs
}

// lines returns the configuration lines to paste, in YAML or JSON to match the layer's file. Each line replaces the layer's
// existing key of the same name.
func (a *advisor) lines(limits changelimit.Limits, signs []string) []string {
	syntax := changelimit.YAML
	separator := ""
	if strings.EqualFold(path.Ext(a.layer.Pos.File), ".json") {
		syntax = changelimit.JSON
		separator = ","
	}
	lines := []string{syntax.Quote("changeLimits") + ": " + limits.Format(syntax) + separator}
	if len(signs) == 0 {
		return lines
	}
	entries := append(a.layer.ExpectedChanges(), signs...)
	for i, entry := range entries {
		entries[i] = syntax.Quote(entry)
	}
	return append(lines, syntax.Quote(model.ExpectedChangesKey)+": ["+strings.Join(entries, ", ")+"]"+separator)
}

// notes returns sentences for the user. They say what a load could do without review under the suggested limits, and why
// a load could still need approval.
func (a *advisor) notes(limits changelimit.Limits, passes bool) []string {
	newest := a.records[0]
	served := newest.Counts.After
	if a.reviewing {
		served = newest.Counts.Before
	}
	notes := []string{limits.Consequence(served)}
	if !passes {
		notes = append(notes, "These limits fit the earlier loads. The newest one exceeds them.")
	}
	if a.keepsLossRule && slices.ContainsFunc(a.records, a.tripsLossRule) {
		notes = append(notes, fmt.Sprintf("The policy's removedFeaturesRisk still gives the risk %s to a load that removes more than %.4g %% of the features.",
			a.lossRule.Risk, 100*a.lossRule.Share))
	}
	for _, code := range slices.Compact(slices.Sorted(slices.Values(newest.Reasons))) {
		if model.GuardsPrivateData(code) || (code == model.SignOutliers && limits.Bounds == nil) {
			notes = append(notes, "A load with the sign "+code+" still needs approval.")
		}
	}
	return notes
}
