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

// RolledBackLayers maps the digests of layers that rollbacks took from readers to the deployments that were rolled back.
type RolledBackLayers map[uint64]string

// RolledBackLayers returns what the rollbacks of an environment withdrew, and was not served since.
func (c *Versions) RolledBackLayers(state *fsm.State, env *fsm.Environment) RolledBackLayers {
	rolledBack := maps.Collect(env.RolledBackLayers())
	if len(rolledBack) > 0 || env.Active == nil || env.Active.Kind != fsm.Rollback {
		return rolledBack
	}
	// A rollback from before the upgrade has no record, but the version that it undid may be retained.
	if undone := state.Activation(env.Name, env.Active.Index-1); undone != nil && state.WasRolledBack(env, undone.Digest) {
		for _, digest := range c.RolledBackDigests(state, env.Name, undone.Digest, env.Active.Digest) {
			rolledBack[digest] = undone.DeploymentID
		}
	}
	return rolledBack
}

// RolledBackDigests returns one digest for each layer that a rollback between two versions changes. That is its data if those
// change: they stay wrong under another title, whereas corrected data are not wrong for keeping the title.
func (c *Versions) RolledBackDigests(state *fsm.State, environment, from, to string) (digests []uint64) {
	for change := range c.changedLayers(state, environment, from, to) {
		for part, digest := range change.before.parts {
			if digest != change.after.parts[part] && (part != dataPart || change.before.hasFiles) {
				digests = append(digests, digest)
				break
			}
		}
	}
	return digests
}

// ServedAgain returns the rolled-back digests that the activation of a version gives back to readers.
func (c *Versions) ServedAgain(state *fsm.State, env *fsm.Environment, digest string) (digests []uint64) {
	rolledBack := maps.Collect(env.RolledBackLayers())
	if len(rolledBack) == 0 {
		return nil
	}
	for change := range c.changedLayers(state, env.Name, env.Base().Digest, digest) {
		digests = append(digests, RolledBackLayers(rolledBack).broughtBack(change)...)
	}
	return digests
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

func (w RolledBackLayers) broughtBack(change layerChange) (digests []uint64) {
	for part, digest := range change.after.parts {
		if digest != change.before.parts[part] && w[digest] != "" {
			digests = append(digests, digest)
		}
	}
	return digests
}

// addRolledBack gives a plan a reason for each layer that it brings back in a rolled-back digest.
func (r Request) addRolledBack(plan *plans.Plan) {
	if len(r.RolledBack) == 0 {
		return
	}
	var reasons []plans.Reason
	for change := range changedLayers(r.Before.Model, r.After.Model) {
		if digests := r.RolledBack.broughtBack(change); len(digests) > 0 {
			message := "brings back what was rolled back with " + r.RolledBack[digests[0]]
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
