package compare

import (
	"context"
	"io"
	"slices"

	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/dataset/checks"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
)

// Check runs the checks of all layers of a model, and returns their failures. open is as for Models.
func (c *Comparer) Check(ctx context.Context, model *model.Model, open func(sha256 string) io.WriterTo) (problems []model.Problem) {
	from := c.files(open)
	defer from.close()
	for _, data := range checkLayers(ctx, from, model, plans.DataPairs(nil, model)) {
		problems = append(problems, data.Problems...)
	}
	return problems
}

// checkUnchanged runs the checks of the layers that are not among the changed ones.
func checkUnchanged(ctx context.Context, from *files, m *model.Model, changed []plans.DataPair) []plans.LayerData {
	done := map[*model.Layer]bool{}
	for _, p := range changed {
		done[p.After] = true
	}
	return checkLayers(ctx, from, m, slices.DeleteFunc(plans.DataPairs(nil, m), func(p plans.DataPair) bool { return done[p.After] }))
}

// checkLayers returns the problems of checks and change limits, in entries that add no line and no risk to a plan.
func checkLayers(ctx context.Context, from *files, model *model.Model, pairs []plans.DataPair) (found []plans.LayerData) {
	for _, p := range pairs {
		if len(p.After.Checks) == 0 && p.After.ChangeLimits == nil {
			continue
		}
		data := plans.LayerData{Layer: p.After, SameData: true, Change: datachange.Summary{Compared: true}}
		v, err := from.view(ctx, p.NewSource, p.After)
		for _, failure := range runChecks(ctx, p, v, err) {
			data.Problems = append(data.Problems, failure.Problem)
		}
		data.Problems = append(data.Problems, unknownLimitColumns(model, v)...)
		v.close()
		found = append(found, data)
	}
	return found
}

// runChecks runs the checks of the new layer, given its view or the error of opening that.
func runChecks(ctx context.Context, p plans.DataPair, v *view, err error) []checks.Failure {
	switch {
	case p.After == nil || len(p.After.Checks) == 0:
		return nil
	case v != nil:
		return checks.Run(ctx, v.index, p.After, p.New.Path)
	case err == nil || len(findings(nil, err)) > 0: // the layer is refused anyway
		return nil
	}
	return []checks.Failure{checks.NotEvaluated(p.After, 0, err)}
}

func addFailures(data *plans.LayerData, failures []checks.Failure) {
	for _, failure := range failures {
		data.Problems = append(data.Problems, failure.Problem)
		if failure.Problem.Severity == model.Warning && !failure.Advisory {
			data.FailedChecks = append(data.FailedChecks, failure.Summary)
		}
	}
}
