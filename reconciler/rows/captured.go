package rows

import (
	"context"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/change/compare"
	"github.com/honua-io/honua-gitops/internal/dataset/checks"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/indexed"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// checkCaptures runs the new checks of captured layers on the published captures that a deployment keeps. The database is
// not asked. A capture that was taken for the deployment has passed its checks already.
func (w *Watcher) checkCaptures(ctx context.Context, active *model.Model, choice capture.Choice, environment string) (failures []string) {
	for _, table := range choice.Tables {
		chosen := choice.Captures[table.Name]
		if chosen == nil || chosen.State != fsm.CapturePublished {
			continue
		}
		model := table.Model(environment, capture.FileOf(chosen))
		layers, release := compare.Bind(ctx, w.config.Registry, model, model.Services[0].Layers)
		for _, layer := range table.Layers {
			if hasNewCheck(active, layer) {
				failures = append(failures, checkCapture(ctx, layers[layer.ID], table.Name)...)
			}
		}
		release()
	}
	return failures
}

func hasNewCheck(active *model.Model, layer *model.Layer) bool {
	var before model.Layer
	if active != nil {
		before, _ = active.Layer(layer.ID)
	}
	for _, check := range layer.Checks {
		isNew := !before.HasCheck(check) || capture.Name(&before) != capture.Name(layer)
		if isNew && check.Fresh == nil {
			return true
		}
	}
	return false
}

func checkCapture(ctx context.Context, layer *registry.Layer, table string) (failures []string) {
	x, err := indexed.IndexOf(ctx, layer)
	if x == nil {
		return []string{checks.NotEvaluated(layer.Definition(), 0, err).Problem.Error()}
	}
	defer x.Close()
	for _, failure := range checks.Run(ctx, x, layer.Definition(), table) {
		if failure.Problem.Severity == model.Error {
			failures = append(failures, failure.Problem.Error())
		}
	}
	return failures
}
