package leader

import (
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/model"
)

// exposures returns warnings about private data that a public layer also shows (see model.Model.Exposures). It checks
// the layers of the new version (`after`) against each other, and against the layers that the other environments serve.
// It omits the warnings that already applied to the old version (`before`), which may be nil.
func (w *BranchWatcher) exposures(state *fsm.State, before, after *model.Model) []model.Problem {
	var served, following []*model.Model
	hasPrivate := after.FirstPrivateLayer() != nil
	for env := range state.Environments() {
		if env.Name == after.Environment || (!hasPrivate && len(state.Restrictions(env.Name)) == 0) {
			continue
		}
		b, err := w.baseline(state, env)
		if err != nil || b.model == nil { // its own poll reports the error
			continue
		}
		served = append(served, b.model)
		if w.watches(env) {
			b.model = b.model.WithSharedAccess(after)
		}
		following = append(following, b.model)
	}
	found := after.Exposures(following...)
	if len(found) == 0 {
		return nil
	}
	return model.NewProblems(found, before.Exposures(served...))
}

// warnFirst prepends warnings, so that existing ones cannot cause them to be truncated at maxWarnings.
func (c *Candidate) warnFirst(problems []model.Problem) {
	others := c.warnings
	c.warnings = nil
	c.Warnings = nil
	c.warn(problems)
	c.addWarnings(others...)
}
