package leader

import (
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/reconciler/content"
)

// liftedRestrictions returns the restrictions that an operation lifts when it is activated. If its bundle cannot be read,
// all stay.
func liftedRestrictions(state *fsm.State, environment string, op *fsm.Operation) []byte {
	stored := state.Bundle(op.Digest)
	if op.Kind != fsm.Deploy || stored == nil || len(state.Restrictions(environment)) == 0 {
		return nil
	}
	opened, err := content.Unpack(stored.Compressed, stored.RawSize)
	if err != nil {
		return nil
	}
	model := opened.Parse(environment).Model
	if model == nil {
		return nil
	}
	return state.LiftedRestrictions(environment, model.Lifts())
}
