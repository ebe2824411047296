package planning

import (
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
)

// RollbackRestrictions returns the restrictions that an environment of a state gets when it returns to a version of from,
// which is the same state or a backup. A version that cannot be read adds none: the stored restrictions remain.
func (c *Versions) RollbackRestrictions(state, from *fsm.State, environment, digest string) []string {
	env := state.Environment(environment)
	if env == nil || env.Active == nil {
		return nil
	}
	active, _ := c.Stored(state, environment, env.Active.Digest)
	target, _ := c.Stored(from, environment, digest)
	added := plans.RollbackRestrictions(state.Restrictions(environment), active.Model, target.Model)
	return append(added, defaultRestrictions(state, environment, active.Model, target.Model)...)
}

// defaultRestrictions keeps an environment private that is so by default, if it returns to a version that made it public.
func defaultRestrictions(state *fsm.State, environment string, active, target *model.Model) []string {
	isPrivate := active != nil && !active.Settings.HasAccess() && AccessDefaults{}.Private(state, environment)
	if isPrivate && target != nil && target.Settings.HasAccess() {
		return []string{model.PrivateEnvironment}
	}
	return nil
}

// RollbackRestrictionChanges returns the stored restrictions that a rollback to a version replaces, and those that it adds.
func (c *Versions) RollbackRestrictionChanges(state *fsm.State, env *fsm.Environment, digest string) (replaced map[string]bool, added []string) {
	active, _ := c.Stored(state, env.Name, env.Active.Digest)
	target, _ := c.Stored(state, env.Name, digest)
	replaced, added = plans.RollbackRestrictionChanges(state.Restrictions(env.Name), active.Model, target.Model)
	return replaced, append(added, defaultRestrictions(state, env.Name, active.Model, target.Model)...)
}

// RestrictionsAfterRollback returns the restrictions under which a version is served after a rollback, apart from its own and
// from what the rollback withholds.
func (c *Versions) RestrictionsAfterRollback(state *fsm.State, env *fsm.Environment, digest string) []string {
	replaced, added := c.RollbackRestrictionChanges(state, env, digest)
	kept := slices.DeleteFunc(slices.Clone(state.Restrictions(env.Name)), func(entry string) bool { return replaced[entry] })
	return slices.Concat(kept, added)
}
