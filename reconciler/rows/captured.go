package rows

import (
	"cmp"
	"context"
	"fmt"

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

// checkCapturedIDs refuses a captured layer that newly omits its id column, unless that is a surrogate key (I40). Only the
// database knows whether it generates the column, so the check fails if the table cannot be read.
func (w *Watcher) checkCapturedIDs(ctx context.Context, active, next *model.Model, choice capture.Choice) (failures []string) {
	var omitting []model.Layer
	for _, table := range choice.Tables {
		key := capture.ScopeOf(choice.Captures[table.Name]).Header.Key
		for _, layer := range table.Layers {
			id := cmp.Or(layer.IDColumn, key)
			before, _ := model.OrEmpty(active).Layer(layer.ID)
			omittedBefore := before.Table == layer.Table && before.IDColumn == layer.IDColumn && before.OmitsColumn(id)
			if layer.OmitsColumn(id) && !omittedBefore {
				omitting = append(omitting, *layer)
			}
		}
	}
	live, release := compare.Bind(ctx, w.config.Registry, next, omitting)
	defer release()
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	for i := range omitting {
		layer := &omitting[i]
		rows, err := live[layer.ID].Rows(ctx)
		if err != nil {
			failures = append(failures, fmt.Sprintf("layer %q omits its id column, which cannot be checked: %v", layer.ID, err))
			continue
		}
		for _, finding := range rows.PublicID(layer) {
			failures = append(failures, finding.Problem(next, layer).Error())
		}
	}
	return failures
}
