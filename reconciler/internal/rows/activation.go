package rows

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/aspect"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
	"github.com/honua-io/honua-gitops/reconciler/registry"
	"github.com/honua-io/honua-gitops/reconciler/registry/compare"
)

// baselineTimeout limits how long an activation waits for baselines. The missing ones are taken afterwards.
const baselineTimeout = time.Second

// BeforeActivation runs the checks of the database layers that a deployment changes, within the policy's staging timeout.
// It returns the failures that prevent the activation.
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
	if len(layers) == 0 {
		return nil
	}
	if active != nil {
		active = active.Restricted(restrictions)
	}
	bound, release := compare.Bind(ctx, w.config.Registry, next, layers)
	defer release()

	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var failures []string
	for _, p := range catalog.ChangedLayers(active, next) {
		if !p.NewSource.IsDatabase() || len(p.After.Checks) == 0 || onlyWithdraws(p, active, next) {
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

// onlyWithdraws reports whether a layer shows less than before, and its checks would say what they said before. Such a
// change is not checked, because it can be as urgent as a rollback. The other layers of the commit do not matter.
func onlyWithdraws(p catalog.DataPair, active, next *catalog.Model) bool {
	changed := aspect.Changed(p.Before, p.After) | aspect.Changed(p.OldSource, p.NewSource)
	if changed.Any(aspect.Origin | aspect.Geometry) {
		return false
	}
	isNew := func(check catalog.Check) bool { return !p.Before.HasCheck(check) }
	retyped := catalog.DiffColumns(p.Before.Properties, p.After.Properties).Retyped
	if slices.ContainsFunc(p.After.Checks, isNew) || len(retyped) > 0 {
		return false
	}
	return catalog.OnlyNarrows(withOneLayer(active, p.Before, p.OldSource), withOneLayer(next, p.After, p.NewSource))
}

func withOneLayer(model *catalog.Model, layer *catalog.Layer, source *catalog.DataSource) *catalog.Model {
	reduced := *model
	reduced.Services = []catalog.Service{{ID: layer.Service, Layers: []catalog.Layer{*layer}}}
	reduced.DataSources = []catalog.DataSource{*source}
	return &reduced
}

// takeEarlyBaselines reads the layers whose definition changes, so that a table which breaks right after the activation
// does not pass for normal.
func (w *Watcher) takeEarlyBaselines(ctx context.Context, active, next *catalog.Model, bound map[string]*registry.Layer) {
	ctx, cancel := context.WithTimeout(ctx, baselineTimeout)
	defer cancel()
	before := definitionsOf(cmp.Or(active, &catalog.Model{}))
	baselines := map[string]*observation{}
	for id, definition := range definitionsOf(next) {
		if before[id].digest != definition.digest && ctx.Err() == nil {
			baselines[id], _ = read(ctx, bound[id], definition.digest, forBaseline)
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.early[next.Environment] = baselines
}
