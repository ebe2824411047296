package planning

import (
	"fmt"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/changelimit"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// RetainedLimits returns the change limits that env kept through a rollback or a restore. They apply in addition to the
// active version's own limits, so that returning to an older version cannot relax the limits. The result is encoded for
// model.Model.WithLimits. It is "" if a normal deployment activated the active version.
func RetainedLimits(env *fsm.Environment) string {
	if env.Active == nil || env.Active.Kind == fsm.Deploy {
		return ""
	}
	return env.Active.ChangeLimits
}

// warnOfDefaultLimits adds a warning for each default limit that the capture of a layer without limits exceeds.
func warnOfDefaultLimits(plan *catalog.Plan, changes []catalog.LayerData) {
	for _, c := range changes {
		if c.Counts == nil || len(c.Limits()) > 0 {
			continue
		}
		defaults := changelimit.Set{c.Layer.DefaultLimits()}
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
	var defaults changelimit.Limits
	plan.Warnings = append(plan.Warnings, fmt.Sprintf("from this deployment on, captured layers have change limits. By default, a capture needs approval "+
		"if it removes more than %s of a layer's features, or adds, moves or changes more than %s%s",
		defaults.Of(changelimit.Removed), defaults.Of(changelimit.Added), r.lastCapturesNote(layers, false)))
}

// announceNewestRules adds a warning to plan if this deployment switches any layer from the way that 0.8.0 applies
// change limits to the stricter way of 0.9.0 (changelimit.NewestRules).
func (r Request) announceNewestRules(plan *catalog.Plan) {
	layers := gainingNewestRules(r.Before.Model, r.After.Model)
	if len(layers) == 0 {
		return
	}
	plan.Warnings = append(plan.Warnings, "from this deployment on, change limits are tighter. In a layer with fewer than 20 features, "+
		"a percentage no longer always allows four. A date counts as changed if it moves to more than a day in the future. "+
		"The first contact details in a column need approval"+r.lastCapturesNote(layers, true))
}

// lastCapturesNote returns a sentence that names the layers whose last capture would have needed approval under their
// new limits, or "" if there are none. hadLimits says that the layers already had limits before this deployment. A layer
// is then omitted if its last capture exceeded those old limits too.
func (r Request) lastCapturesNote(layers []*model.Layer, hadLimits bool) string {
	if r.Signs.LastCaptures == nil {
		return ""
	}
	last := r.Signs.LastCaptures(r.Compare)
	earlier := model.LayersByID(r.Before.Model)
	var wouldWait []string
	for _, layer := range layers {
		id := strings.ToLower(layer.ID)
		capture, found := last[id]
		exceeds := func(limits changelimit.Set) bool { return len(limits.Violations(capture.Counts)) > 0 }
		waited := hadLimits && exceeds(earlier[id].Limits())
		if found && !waited && (exceeds(layer.Limits()) || capture.ContactDetails) {
			wouldWait = append(wouldWait, layer.ID)
		}
	}
	if len(wouldWait) == 0 {
		return ""
	}
	return ". The last capture of " + ListNames(wouldWait) + " would have waited: see honua capture list LAYER, and set changeLimits"
}

// ReviewsLastCaptures reports whether the plan from `before` to `after` will check each layer's last capture against new
// change limits, or a new rule for ids. Such a plan can be slow to compute, because it must read those captures.
func ReviewsLastCaptures(before, after *model.Model) bool {
	return len(newlyLimited(before, after))+len(gainingNewestRules(before, after))+len(gainingVisibleIDs(before, after)) > 0
}

// gainingNewestRules returns the layers whose change limits follow the rules of 0.8.0 in the old model (`before`), and
// changelimit.NewestRules in the new one (`after`). The returned layers belong to the new model.
func gainingNewestRules(before, after *model.Model) (layers []*model.Layer) {
	hasOldRules := map[string]bool{}
	for layer := range model.OrEmpty(before).Layers() {
		if layer.ChangeLimits != nil && layer.ChangeLimits.Dialect == 0 {
			hasOldRules[strings.ToLower(layer.ID)] = true
		}
	}
	if len(hasOldRules) == 0 {
		return nil
	}
	for layer := range model.OrEmpty(after).Layers() {
		if hasOldRules[strings.ToLower(layer.ID)] && layer.ChangeLimits != nil && layer.ChangeLimits.Dialect != 0 {
			layers = append(layers, layer)
		}
	}
	return layers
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
