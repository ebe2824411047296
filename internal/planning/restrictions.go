package planning

import (
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// RollbackRestrictions returns the restrictions that an environment of a state gets when it returns to a bundle of from,
// which is the same state or a backup. There are none before the fifth format. A bundle that cannot be read adds none: the
// stored restrictions remain.
func RollbackRestrictions(state, from *fsm.State, environment, digest string) []string {
	env := state.Environment(environment)
	if env == nil || env.Active == nil || !state.FormatEnabled(fsm.FifthFormat) {
		return nil
	}
	active, _ := Stored(state, environment, env.Active.Digest)
	target, _ := Stored(from, environment, digest)
	return catalog.RollbackRestrictions(state.Restrictions(environment), active.Model, target.Model)
}
