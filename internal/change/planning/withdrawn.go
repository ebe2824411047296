package planning

import (
	"cmp"
	"iter"
	"maps"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
)

// Withdrawn maps the forms of layers that rollbacks took from readers to the deployments that were rolled back.
type Withdrawn map[uint64]string

// Withdrawn returns what the rollbacks of an environment withdrew, and was not served since.
func (c *Versions) Withdrawn(state *fsm.State, env *fsm.Environment) Withdrawn {
	withdrawn := maps.Collect(env.Withdrawals())
	if len(withdrawn) > 0 || env.Active == nil || env.Active.Kind != fsm.Rollback {
		return withdrawn
	}
	// A rollback from before the upgrade has no record, but the version that it undid may be retained.
	if undone := state.Activation(env.Name, env.Active.Index-1); undone != nil && state.WasRolledBack(env, undone.Digest) {
		for _, form := range c.WithdrawnForms(state, env.Name, undone.Digest, env.Active.Digest) {
			withdrawn[form] = undone.DeploymentID
		}
	}
	return withdrawn
}

// WithdrawnForms returns one form for each layer that a rollback between two versions changes. That is its data if those
// change: they stay wrong under another title, whereas corrected data are not wrong for keeping the title.
func (c *Versions) WithdrawnForms(state *fsm.State, environment, from, to string) (forms []uint64) {
	for change := range c.changedLayers(state, environment, from, to) {
		for part, form := range change.before.parts {
			if form != change.after.parts[part] && (part != dataPart || change.before.hasFiles) {
				forms = append(forms, form)
				break
			}
		}
	}
	return forms
}

// ServedAgain returns the withdrawn forms that the activation of a version gives back to readers.
func (c *Versions) ServedAgain(state *fsm.State, env *fsm.Environment, digest string) (forms []uint64) {
	withdrawn := maps.Collect(env.Withdrawals())
	if len(withdrawn) == 0 {
		return nil
	}
	for change := range c.changedLayers(state, env.Name, env.Base().Digest, digest) {
		forms = append(forms, Withdrawn(withdrawn).broughtBack(change)...)
	}
	return forms
}

// changedLayers yields nothing if a version cannot be read.
func (c *Versions) changedLayers(state *fsm.State, environment, from, to string) iter.Seq[layerChange] {
	before, beforeErr := c.Stored(state, environment, from)
	after, afterErr := c.Stored(state, environment, to)
	if beforeErr != nil || afterErr != nil {
		return changedLayers(nil, nil)
	}
	return changedLayers(before.Model, after.Model)
}

func (w Withdrawn) broughtBack(change layerChange) (forms []uint64) {
	for part, form := range change.after.parts {
		if form != change.before.parts[part] && w[form] != "" {
			forms = append(forms, form)
		}
	}
	return forms
}

// addWithdrawn gives a plan a reason for each layer that it brings back in a withdrawn form.
func (r Request) addWithdrawn(plan *plans.Plan) {
	if len(r.Withdrawn) == 0 {
		return
	}
	var reasons []plans.Reason
	for change := range changedLayers(r.Before.Model, r.After.Model) {
		if forms := r.Withdrawn.broughtBack(change); len(forms) > 0 {
			message := "brings back what was rolled back with " + r.Withdrawn[forms[0]]
			reasons = append(reasons, plans.Reason{
				Code: model.ReasonRolledBack, Risk: model.RiskHigh, Kind: plans.KindLayer, Subject: change.layer.ID,
				Message: message, Key: plans.KindLayer.Qualify(change.layer.ID) + ": " + message,
			})
		}
	}
	addHighRisks(plan, reasons)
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
