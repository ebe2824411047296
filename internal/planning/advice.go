package planning

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/changelimit"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
	"github.com/honua-io/honua-gitops/reconciler/policy"
)

// Advice returns the configuration that fits the published loads of a captured layer, the newest first. It returns nothing if
// the layer's present configuration does.
func Advice(state *fsm.State, environment string, layer *model.Layer, published []changelimit.Record) []catalog.Suggestion {
	a := captureRequest(state, environment).advisor(layer, false)
	a.records = published
	suggestions, _ := a.advise()
	return suggestions
}

// addAdvice adds the configuration that fits each layer with limits whose change has to be reviewed.
func (r Request) addAdvice(plan *catalog.Plan, changes []catalog.LayerData) {
	reasons := map[string][]string{}
	for _, reason := range plan.Reasons {
		isSign := model.SignDialect(reason.Code) != 0
		if isSign || reason.Code == reasonChangeLimit || reason.Code == reasonFeaturesRemoved {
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

// The codes of the reasons that limits can lift, beside those of signs.
const (
	reasonChangeLimit     = "change-limit"
	reasonFeaturesRemoved = "features-removed"
)

// advisor suggests the configuration of one layer.
type advisor struct {
	layer  *model.Layer
	isFeed bool
	// records are its recent loads, the newest first. All are published, except for the first if reviewing is set.
	records   []changelimit.Record
	reviewing bool

	// upgraded means that the next deployment has the newest rules, and can state bounds.
	upgraded bool
	lossRule policy.RemovedFeatures
	// keepsLossRule means that no limit replaces that rule.
	keepsLossRule bool
}

func (r Request) advisor(layer *model.Layer, isFeed bool) *advisor {
	upgraded := r.ClusterDialect == 0 || r.ClusterDialect >= changelimit.NewestRules
	return &advisor{
		layer: layer, isFeed: isFeed, upgraded: upgraded,
		lossRule: policy.LossIn(r.policyOf(r.Before)), keepsLossRule: r.hasOwnLossRule() || !upgraded,
	}
}

// advise returns at most one suggestion. passes says whether the newest load stays within the resulting limits.
func (a *advisor) advise() (suggestions []catalog.Suggestion, passes bool) {
	if len(a.records) == 0 {
		return nil, true
	}
	own := a.ownLimits()
	changes := a.changes()
	limits := own.Suggest(changes, a.upgraded)
	passes = limits.Passes(changes[0])
	signs := a.signsToExpect(passes)
	if slices.Contains(signs, model.SignDuplicates) && limits.Added == "" && limits.Bounds == nil {
		limits.Added = limits.Of(changelimit.Added) // expecting that sign lifts the default
	}
	if limits.Equal(own) && len(signs) == 0 {
		return nil, passes
	}
	return []catalog.Suggestion{{
		Place: "layer " + a.layer.ID + " in " + a.layer.Pos.File,
		Lines: a.lines(limits, signs),
		Notes: a.notes(limits, passes),
	}}, passes
}

// ownLimits returns the limits that the layer has after the next deployment, if nobody changes them.
func (a *advisor) ownLimits() changelimit.Limits {
	own := a.layer.DefaultLimits()
	if a.layer.ChangeLimits != nil {
		own = *a.layer.ChangeLimits
	}
	own.Dialect = 0
	if a.upgraded {
		own.Dialect = changelimit.NewestRules
	}
	if a.isFeed {
		return own.ForFeed()
	}
	return own
}

// changes adds to each record which limits it needs, beside those that it exceeds.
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

// signsToExpect returns the signs of the newest load, if the limits let that pass, and those that several published loads had.
func (a *advisor) signsToExpect(newestPasses bool) (signs []string) {
	// Expecting one of these would let a load empty the layer or move it anywhere. Limits and bounds replace them instead.
	replaced := []string{model.SignCountDropped, model.SignMostMoved, model.SignMostReplaced, model.SignOutliers}
	expected := a.layer.ExpectedChanges()
	for _, code := range model.SignCodes() {
		if model.GuardsPrivateData(code) || slices.Contains(replaced, code) || model.ExpectsSign(expected, code) {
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

// lines returns keys in the syntax of the layer's file. Each replaces the key that the layer has.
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

// notes says what the limits allow, and what would still hold the loads.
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
