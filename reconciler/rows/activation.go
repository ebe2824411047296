package rows

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/change/compare"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/dataset/checks"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/aspect"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// baselineTimeout limits how long an activation waits for baselines. The missing ones are taken afterwards.
const baselineTimeout = time.Second

// BeforeActivation runs the checks of the database layers that a deployment changes, within the policy's staging timeout.
// It returns the failures that prevent the activation.
func (w *Watcher) BeforeActivation(ctx context.Context, state *fsm.State, env *fsm.Environment) []string {
	active, activeErr := w.config.Versions.Stored(state, env.Name, env.Base().Digest)
	next, nextErr := w.config.Versions.Stored(state, env.Name, env.Operation.Digest)
	choice, choiceErr := capture.ForOperation(w.config.Versions, state, env)
	if err := cmp.Or(activeErr, nextErr, choiceErr); err != nil {
		return []string{"the checks cannot be read: " + err.Error()}
	}
	timeout := time.Duration(fsm.PolicyInForce(state, env.Name).StagingTimeout) * time.Millisecond
	if failures := w.checkCaptures(ctx, active.Model, choice, env.Name); len(failures) > 0 {
		return failures
	}
	if failures := w.checkCapturedIDs(ctx, active.Model, next.Model, choice); len(failures) > 0 {
		return failures
	}
	return w.checkChanges(ctx, active.Model, choice.Binding().Apply(next.Model), state.Restrictions(env.Name), cmp.Or(timeout, time.Minute))
}

func (w *Watcher) checkChanges(ctx context.Context, active, next *model.Model, restrictions []string, timeout time.Duration) []string {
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
	for _, p := range plans.ChangedLayers(active, next) {
		if !p.NewSource.IsDatabase() || len(p.After.Checks) == 0 || onlyHides(p, active, next) {
			continue
		}
		problems := compare.CheckTable(ctx, bound[p.After.ID])
		problems = slices.DeleteFunc(problems, func(problem model.Problem) bool { return problem.Severity != model.Error })
		if len(problems) > 0 && onlyReconnects(p) {
			problems = w.withoutOldFailures(ctx, next.Environment, p.After, problems)
		}
		for _, problem := range problems {
			failures = append(failures, problem.Error())
		}
	}
	if len(failures) == 0 && w.config.Interval > 0 {
		w.takeEarlyBaselines(ctx, active, next, bound)
	}
	return failures
}

// onlyReconnects reports whether a layer reads the same table in the same way, through another connection.
func onlyReconnects(p plans.DataPair) bool {
	changed := aspect.Changed(p.Before, p.After) | aspect.Changed(p.OldSource, p.NewSource)
	return !changed.Any(aspect.All &^ (aspect.Labels | aspect.Listing | aspect.SourceName | aspect.Connection | aspect.Limits))
}

// withoutOldFailures removes the problems of checks that fail for the active version too: by the record, which is all
// that is left after a server has moved, or now.
func (w *Watcher) withoutOldFailures(ctx context.Context, environment string, layer *model.Layer, problems []model.Problem) []model.Problem {
	remove := func(findings []fsm.RowFinding) {
		for i, check := range layer.Checks {
			failed := fsm.RowFinding{Code: fsm.FindingCheckFailed, Subject: subjectOf(check)}
			if slices.ContainsFunc(findings, failed.Same) {
				problems = slices.DeleteFunc(problems, func(problem model.Problem) bool { return problem.Field == checks.Field(i) })
			}
		}
	}
	remove(recordOf(w.config.Store.State(), environment, layer.ID).Findings)
	current, release, ok := w.config.Registry.Current(environment)
	if !ok {
		return problems
	}
	defer release()
	if served, found := current.Layer(layer.ID); found && len(problems) > 0 {
		if seen, err := read(ctx, served, "", onRequest, w.config.ClusterTime()); err == nil {
			remove(seen.failedChecks)
		}
	}
	return problems
}

// onlyHides reports whether a layer shows less than before, and its checks would say what they said before. Such a
// change is not checked, because it can be as urgent as a rollback. The other layers of the commit do not matter.
func onlyHides(p plans.DataPair, active, next *model.Model) bool {
	changed := aspect.Changed(p.Before, p.After) | aspect.Changed(p.OldSource, p.NewSource)
	if changed.Any(aspect.Origin | aspect.Geometry) {
		return false
	}
	isNew := func(check model.Check) bool { return !p.Before.HasCheck(check) }
	retyped := datachange.DiffColumns(p.Before.Properties, p.After.Properties).Retyped
	if slices.ContainsFunc(p.After.Checks, isNew) || len(retyped) > 0 {
		return false
	}
	return plans.OnlyNarrows(withOneLayer(active, p.Before, p.OldSource), withOneLayer(next, p.After, p.NewSource))
}

func withOneLayer(m *model.Model, layer *model.Layer, source *model.DataSource) *model.Model {
	reduced := *m
	reduced.Services = []model.Service{{ID: layer.Service, Layers: []model.Layer{*layer}}}
	reduced.DataSources = []model.DataSource{*source}
	return &reduced
}

// takeEarlyBaselines reads the layers whose definition changes, so that a table which breaks right after the activation
// does not pass for normal.
func (w *Watcher) takeEarlyBaselines(ctx context.Context, active, next *model.Model, bound map[string]*registry.Layer) {
	ctx, cancel := context.WithTimeout(ctx, baselineTimeout)
	defer cancel()
	before := definitionsOf(cmp.Or(active, &model.Model{}))
	baselines := map[string]*observation{}
	for id, definition := range definitionsOf(next) {
		if before[id].digest != definition.digest && ctx.Err() == nil {
			baselines[id], _ = read(ctx, bound[id], definition.digest, forBaseline, w.config.ClusterTime())
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.early[next.Environment] = baselines
}
