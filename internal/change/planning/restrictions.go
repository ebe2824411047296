package planning

import (
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/plans"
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
	return plans.RollbackRestrictions(state.Restrictions(environment), active.Model, target.Model)
}

// RollbackRestrictionChanges returns the stored restrictions that a rollback to a version replaces, and those that it adds.
func (c *Versions) RollbackRestrictionChanges(state *fsm.State, env *fsm.Environment, digest string) (replaced map[string]bool, added []string) {
	active, _ := c.Stored(state, env.Name, env.Active.Digest)
	target, _ := c.Stored(state, env.Name, digest)
	return plans.RollbackRestrictionChanges(state.Restrictions(env.Name), active.Model, target.Model)
}

// RestrictionsAfterRollback returns the restrictions under which a version is served after a rollback, apart from its own.
func (c *Versions) RestrictionsAfterRollback(state *fsm.State, env *fsm.Environment, digest string) []string {
	replaced, added := c.RollbackRestrictionChanges(state, env, digest)
	kept := slices.DeleteFunc(slices.Clone(state.Restrictions(env.Name)), func(entry string) bool { return replaced[entry] })
	return append(kept, added...)
}
