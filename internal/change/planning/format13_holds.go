package planning

import (
	"cmp"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
)

// HoldReasons returns a reason for each of the changes from the active version to another that a hold of format 13 stops.
func (c *Versions) HoldReasons(state *fsm.State, env *fsm.Environment, changes []fsm.LayerChange, next Version) (reasons []plans.Reason) {
	holds := slices.Concat(env.LayerHolds, fsm.EarlierHolds(c.EarlierRefusals(state, env, next), state.Deployment))
	policy := fsm.PolicyInForce(state, env.Name)
	for _, h := range holds {
		for _, change := range changes {
			if !h.Stops(change, policy) {
				continue
			}
			reason := plans.Reason{Code: model.ReasonHeld, Risk: model.RiskHigh, Message: "is on hold, because " + h.Refusal()}
			reason.Kind, reason.Subject = subjectOf(env.Name, cmp.Or(strings.TrimPrefix(change.Name, fsm.AllLayers), h.Change.Name), next)
			reason.Key = reason.Kind.Qualify(reason.Subject) + ": " + reason.Message
			reasons = append(reasons, reason)
		}
	}
	return reasons
}

// subjectOf returns what a plan calls the part of a version that has a name.
func subjectOf(environment, name string, v Version) (plans.Kind, string) {
	if id, isService := strings.CutPrefix(name, servicePrefix); isService {
		return plans.KindService, id
	}
	switch name {
	case policyComponent:
		return plans.KindPolicy, environment
	case fsm.SettingsComponent:
		return plans.KindSetting, fsm.AllLayers
	}
	if layer, found := model.OrEmpty(v.Model).Layer(name); found {
		name = layer.ID
	}
	return plans.KindLayer, name
}

// addHighRisks puts reasons with the risk High before the plan's others of that risk.
func addHighRisks(plan *plans.Plan, reasons []plans.Reason) {
	if len(reasons) == 0 {
		return
	}
	for _, reason := range reasons {
		plan.Risks = append(plan.Risks, reason.Key)
	}
	plan.Reasons = slices.Concat(reasons, plan.Reasons)
	slices.SortStableFunc(plan.Reasons, func(a, b plans.Reason) int { return cmp.Compare(b.Risk, a.Risk) })
	switch {
	case plan.Risk < model.RiskHigh:
		plan.Risk = model.RiskHigh
		plan.RiskReasons = []string{reasons[0].Key}
	case plan.Risk == model.RiskHigh:
		plan.RiskReasons = append([]string{reasons[0].Key}, plan.RiskReasons...)
	}
}
