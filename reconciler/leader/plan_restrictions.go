package leader

import (
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/format"
	"github.com/honua-io/honua-gitops/internal/planning"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// changedRestrictions returns the restrictions that an operation lifts when it is activated, and those that it adds beside
// the ones of its bundle. If that bundle cannot be read, all stay.
func changedRestrictions(versions *planning.Versions, state *fsm.State, env *fsm.Environment, op *fsm.Operation) (lifted []byte, added []string) {
	stored := state.Restrictions(env.Name)
	if op.Kind != fsm.Deploy {
		replaced, added := versions.RollbackRestrictionChanges(state, env, op.Digest)
		if len(replaced) > 0 {
			lifted = state.LiftedRestrictions(env.Name, func(entry string) bool { return replaced[entry] })
		}
		return lifted, added
	}
	if len(stored) == 0 {
		return nil, nil
	}
	next, err := versions.Stored(state, env.Name, op.Digest)
	if err != nil || next.Model == nil {
		return nil, nil
	}
	if !state.FormatEnabled(format.RowRestrictions) {
		return state.LiftedRestrictions(env.Name, next.Model.Lifts()), nil
	}
	active, _ := versions.Stored(state, env.Name, activeDigest(env)) // without it, only what is stored is carried on
	lifts, added := catalog.DeploymentRestrictions(stored, active.Model, next.Model)
	return state.LiftedRestrictions(env.Name, lifts), added
}
