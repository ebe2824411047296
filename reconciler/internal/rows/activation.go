package rows

import (
	"cmp"
	"context"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
	"github.com/honua-io/honua-gitops/reconciler/registry"
	"github.com/honua-io/honua-gitops/reconciler/registry/compare"
)

// baselineTimeout limits how long an activation waits for baselines. The missing ones are taken afterwards.
const baselineTimeout = time.Second

// BeforeActivation runs the checks of the database layers that a deployment changes, within the policy's staging timeout.
// It returns the failures that prevent the activation. A deployment that only narrows exposure is not checked, because it
// can be as urgent as a rollback.
func (w *Watcher) BeforeActivation(ctx context.Context, state *fsm.State, env *fsm.Environment) []string {
	active, activeErr := w.config.Versions.Stored(state, env.Name, env.Base().Digest)
	next, nextErr := w.config.Versions.Stored(state, env.Name, env.Operation.Digest)
	if err := cmp.Or(activeErr, nextErr); err != nil {
		return []string{"the checks cannot be read: " + err.Error()}
	}
	timeout := time.Duration(fsm.PolicyInForce(state, env.Name).StagingTimeout) * time.Millisecond
	return w.checkChanges(ctx, active.Model, next.Model, state.Restrictions(env.Name), cmp.Or(timeout, time.Minute))
}

func (w *Watcher) checkChanges(ctx context.Context, active, next *catalog.Model, restrictions []string, timeout time.Duration) []string {
	layers := databaseLayers(next)
	if len(layers) == 0 || (active != nil && catalog.OnlyNarrows(active.Restricted(restrictions), next)) {
		return nil
	}
	bound, release := compare.Bind(ctx, w.config.Registry, next, layers)
	defer release()

	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var failures []string
	for _, p := range catalog.ChangedLayers(active, next) {
		if !p.NewSource.IsDatabase() {
			continue
		}
		for _, problem := range compare.CheckTable(ctx, bound[p.After.ID]) {
			if problem.Severity == catalog.Error {
				failures = append(failures, problem.Error())
			}
		}
	}
	if len(failures) == 0 && w.config.Interval > 0 {
		w.takeEarlyBaselines(ctx, active, next, bound)
	}
	return failures
}

// takeEarlyBaselines reads the layers whose definition changes, so that a table which breaks right after the activation
// does not pass for normal.
func (w *Watcher) takeEarlyBaselines(ctx context.Context, active, next *catalog.Model, bound map[string]*registry.Layer) {
	ctx, cancel := context.WithTimeout(ctx, baselineTimeout)
	defer cancel()
	before := definitionsOf(cmp.Or(active, &catalog.Model{}))
	baselines := map[string]*observation{}
	for id, definition := range definitionsOf(next) {
		if before[id] != definition && ctx.Err() == nil {
			baselines[id], _ = read(ctx, bound[id], definition, forBaseline)
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.early[next.Environment] = baselines
}
