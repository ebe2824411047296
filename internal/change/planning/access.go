package planning

import (
	"iter"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/syntax/envname"
)

// AccessDefaults decide which environments are private unless their version sets Ogc.Access (I40). The zero value is the
// rule of a cluster: a preview is private beside other environments, because it serves commits that those may reject.
type AccessDefaults struct {
	// OpenPreviews is for `honua dev`, which only this machine can reach.
	OpenPreviews bool
	// Enforced means that the node's settings have honua.authentication.enforce, which makes every environment private.
	Enforced bool
}

// PrivateAmong reports whether an environment is private by default in a cluster with the given environments.
func (d AccessDefaults) PrivateAmong(environment string, environments iter.Seq[string]) bool {
	if d.Enforced {
		return true
	}
	if d.OpenPreviews || !envname.IsPreview(environment) {
		return false
	}
	for name := range environments {
		if name != environment {
			return true
		}
	}
	return false
}

// Private reports whether an environment is private by default.
func (d AccessDefaults) Private(state *fsm.State, environment string) bool {
	return d.PrivateAmong(environment, environmentNames(state.Settings()))
}

// environmentNames yields the names of the configured environments. settings may be nil.
func environmentNames(settings *fsm.Settings) iter.Seq[string] {
	return func(yield func(string) bool) {
		if settings == nil {
			return
		}
		for _, e := range settings.Environments {
			if !yield(e.Name) {
				return
			}
		}
	}
}

// Restrictions returns all restrictions under which nodes serve an environment. Plans use only the stored ones: the others
// end without a decision, and so must not cause an approval.
func (d AccessDefaults) Restrictions(state *fsm.State, environment string) []string {
	return append(slices.Clip(state.Restrictions(environment)), d.derived(state, environment, state.Environment(environment))...)
}

// Restricted returns the environments that have Restrictions. A name can occur several times.
func (d AccessDefaults) Restricted(state *fsm.State) (environments []string) {
	for r := range state.AllRestrictions() {
		environments = append(environments, r.Environment)
	}
	for env := range state.Environments() {
		if len(d.derived(state, env.Name, env)) > 0 {
			environments = append(environments, env.Name)
		}
	}
	return environments
}

// derived returns the restrictions of an environment that are not stored as such. env is its record, or nil.
func (d AccessDefaults) derived(state *fsm.State, environment string, env *fsm.Environment) []string {
	restrictions := HiddenRestrictions(env)
	if d.Private(state, environment) {
		restrictions = append(restrictions, model.PrivateByDefault)
	}
	if env != nil && env.PrivateUntilResume {
		restrictions = append(restrictions, model.PrivateEnvironment)
	}
	return restrictions
}

// KeptRestrictions returns the stored restrictions of an environment, and those of its hidden layers.
func KeptRestrictions(state *fsm.State, environment string) []string {
	return append(slices.Clip(state.Restrictions(environment)), HiddenRestrictions(state.Environment(environment))...)
}

// HiddenRestrictions returns the restrictions that keep the hidden layers of an environment private. env may be nil.
func HiddenRestrictions(env *fsm.Environment) (restrictions []string) {
	if env == nil {
		return nil
	}
	for _, id := range env.HiddenLayers {
		if id == fsm.AllLayers {
			return []string{model.PrivateEnvironment}
		}
		restrictions = append(restrictions, model.PrivateLayer(id))
	}
	return restrictions
}

// withAccessDefault makes the side that leaves Ogc.Access to a private default private, if the other side sets it. The plan
// then says who gains or loses access (I19). While neither sets it, the plan rates the layers as production would.
func (r Request) withAccessDefault() Request {
	before := r.Before.Model
	after := r.After.Model
	if !r.PrivateByDefault || before == nil || after == nil || before.Settings.HasAccess() == after.Settings.HasAccess() {
		return r
	}
	for _, m := range []**model.Model{&r.Before.Model, &r.After.Model} {
		if !(*m).Settings.HasAccess() {
			*m = (*m).MapLayers(func(l *model.Layer) { l.Private = true })
			(*m).Settings.Ogc.Private = true
		}
	}
	return r
}
