package sim

import (
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
)

// removed checks the removal of a retired environment, and lets the book forget its version.
func (t *transition) removed(name string) {
	was := t.prev.Environment(name)
	is := t.next.Environment(name)
	switch {
	case was != nil && !was.Retired && was.Active != nil:
		t.broken("I17", "%s is removed, and was not retired", name)
	case is.Active != nil || !is.Removed:
		t.broken("removal", "%s is still active", name)
	case was != nil && is.LastActivation < was.LastActivation:
		t.broken("I4", "the last activation of %s went from %d back to %d", name, was.LastActivation, is.LastActivation)
	}
	t.forgetRemoved()
	t.audited()
}

// forgetRemoved drops the policies of the removed environments from the model.
func (t *transition) forgetRemoved() {
	for env := range t.next.Environments() {
		if env.Removed {
			delete(t.b.policies, env.Name)
			delete(t.b.trials, env.Name)
		}
	}
}

// servedOrListed checks that no node serves a removed environment, and that any other which the state has no version for, or
// the settings do not name, is listed as retired.
func (w *world) servedOrListed(state *fsm.State) {
	for _, n := range w.nodes {
		for _, name := range environmentNames {
			if !n.member || n.registry[name] == "" {
				continue
			}
			env := state.Environment(name)
			managed := env != nil && env.Active != nil && !env.Retired
			if !managed && !slices.Contains(state.RetiredEnvironments(), name) {
				w.broken("removal", "%s serves %s, and nothing says so", n.id, name)
			}
		}
	}
}
