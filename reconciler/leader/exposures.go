package leader

import (
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// exposures warns of data that are private in a model and public in it or in what another environment serves, and the reverse.
func (w *BranchWatcher) exposures(state *fsm.State, model *catalog.Model) []catalog.Problem {
	var others []*catalog.Model
	hasPrivate := model.FirstPrivateLayer() != nil
	for env := range state.Environments() {
		if env.Name == model.Environment || (!hasPrivate && len(state.Restrictions(env.Name)) == 0) {
			continue
		}
		if b, err := w.baseline(state, env); err == nil && b.model != nil { // its own poll reports the error
			others = append(others, b.model)
		}
	}
	return model.Exposures(others...)
}
