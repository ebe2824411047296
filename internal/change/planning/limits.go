package planning

import (
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/model"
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

// ReviewsLastCaptures reports whether the plan from `before` to `after` will check each layer's last capture against a new
// rule for ids. Such a plan can be slow to compute, because it must read those captures.
func ReviewsLastCaptures(before, after *model.Model) bool {
	return len(gainingVisibleIDs(before, after)) > 0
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
