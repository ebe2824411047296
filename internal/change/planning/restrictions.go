package planning

import (
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/format"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// RollbackRestrictions returns the restrictions that an environment of a state gets when it returns to a bundle of from,
// which is the same state or a backup. There are none before the fifth format. A bundle that cannot be read adds none: the
// stored restrictions remain.
func (c *Versions) RollbackRestrictions(state, from *fsm.State, environment, digest string) []string {
	env := state.Environment(environment)
	if env == nil || env.Active == nil || !state.FormatEnabled(format.RowRestrictions) {
		return nil
	}
	active, _ := c.Stored(state, environment, env.Active.Digest)
	target, _ := c.Stored(from, environment, digest)
	return catalog.RollbackRestrictions(state.Restrictions(environment), active.Model, target.Model)
}

// RollbackRestrictionChanges returns the stored restrictions that a rollback to a bundle replaces, and those that it adds.
// Before format 6 it replaces none.
func (c *Versions) RollbackRestrictionChanges(state *fsm.State, env *fsm.Environment, digest string) (replaced map[string]bool, added []string) {
	if !state.FormatEnabled(format.RollbackRestrictions) {
		return nil, c.RollbackRestrictions(state, state, env.Name, digest)
	}
	active, _ := c.Stored(state, env.Name, env.Active.Digest)
	target, _ := c.Stored(state, env.Name, digest)
	return catalog.RollbackRestrictionChanges(state.Restrictions(env.Name), active.Model, target.Model)
}

// RestrictionsAfterRollback returns the restrictions under which a bundle is served after a rollback, apart from its own.
func (c *Versions) RestrictionsAfterRollback(state *fsm.State, env *fsm.Environment, digest string) []string {
	replaced, added := c.RollbackRestrictionChanges(state, env, digest)
	kept := slices.DeleteFunc(slices.Clone(state.Restrictions(env.Name)), func(entry string) bool { return replaced[entry] })
	return append(kept, added...)
}
