package planning

import (
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/syntax/envname"
)

// AccessDefaults decide which environments are private unless their version sets Ogc.Access (I40). The zero value is the
// rule of a cluster: only production is public, because any other environment may serve commits that production rejects.
type AccessDefaults struct {
	// OpenPreviews is for `honua dev`, which only this machine can reach.
	OpenPreviews bool
	// Enforced means that the node's settings have honua.authentication.enforce, which makes every environment private.
	Enforced bool
}

// PrivateByName reports whether a deployment in format 14 leaves an environment private by default.
func (d AccessDefaults) PrivateByName(environment string) bool {
	return d.Enforced || (!d.OpenPreviews && !envname.IsProduction(environment))
}

// Private reports whether an environment is private by default now.
func (d AccessDefaults) Private(state *fsm.State, environment string) bool {
	env := state.Environment(environment)
	isEarlier := !state.FormatEnabled(format.PrivateEnvironments) || (env != nil && env.EarlierAccess)
	if !isEarlier || d.Enforced {
		return d.PrivateByName(environment)
	}
	// Format 13 opens all but staging and development, and those too while they are alone.
	return !d.OpenPreviews && envname.IsPreview(environment) && hasNeighbours(state, environment)
}

// PrivateNext reports whether an environment is private by default after its next deployment.
func (d AccessDefaults) PrivateNext(state *fsm.State, environment string) bool {
	if !state.FormatEnabled(format.PrivateEnvironments) {
		return d.Private(state, environment)
	}
	return d.PrivateByName(environment)
}

// WillClose reports whether an environment is public now, and its first deployment in format 14 makes it private. versions may
// be nil.
func (d AccessDefaults) WillClose(versions *Versions, state *fsm.State, env *fsm.Environment) bool {
	if env.Active == nil || d.Private(state, env.Name) || !d.PrivateByName(env.Name) {
		return false
	}
	active, _ := versions.Stored(state, env.Name, env.Active.Digest)
	return active.Model == nil || !active.Model.Settings.HasAccess()
}

// hasNeighbours reports whether a cluster has other environments. From format 14 on, retired ones count, so that no change of the
// settings opens an environment.
func hasNeighbours(state *fsm.State, environment string) bool {
	for other := range state.Environments() {
		if other.Name != environment && (!other.Retired || state.FormatEnabled(format.PrivateEnvironments)) {
			return true
		}
	}
	return false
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

// HiddenRestrictions returns the restrictions for what an environment withholds. env may be nil.
func HiddenRestrictions(env *fsm.Environment) []string { return WithheldRestrictions(WithheldIn(env)) }

// withAccessDefault makes the side that the default keeps private so, if the other side is not. The plan then says who gains or
// loses access (I19). While the default covers both, the plan rates the layers as production would.
func (r Request) withAccessDefault() Request {
	before := r.Before.Model
	after := r.After.Model
	if !r.PrivateByDefault || before == nil || after == nil {
		return r
	}
	closed := func(m *model.Model) *model.Model {
		m = m.MapLayers(func(l *model.Layer) { l.Private = true })
		m.Settings.Ogc.Private = true
		return m
	}
	wasClosed := !before.Settings.HasAccess() && !r.OpenBefore
	isClosed := !after.Settings.HasAccess()
	switch {
	case wasClosed && !isClosed:
		r.Before.Model = closed(before)
	case isClosed && !wasClosed:
		r.After.Model = closed(after)
	}
	return r
}

// nameReaders corrects what a plan says about new layers, if the default keeps the environment private.
func (r Request) nameReaders(plan *plans.Plan) {
	if r.PrivateByDefault && r.After.Model != nil && !r.After.Model.Settings.HasAccess() {
		plan.NameReaders("the role reader@" + r.Environment)
	}
}
