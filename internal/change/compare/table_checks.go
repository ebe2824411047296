package compare

import (
	"context"
	"errors"
	"time"

	"github.com/honua-io/honua-gitops/internal/dataset/checks"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// lockRetry is the pause before a locked table is read again.
const lockRetry = 500 * time.Millisecond

// CheckTable runs the checks of a database layer over all rows and columns, and returns their failures. Only an approved
// layer, or one on the user's own connection, may be checked. It waits for a locked table until the context is done.
// It skips freshness checks, which hold no deployment.
func CheckTable(ctx context.Context, layer *registry.Layer) (problems []model.Problem) {
	definition := layer.Definition()
	for i, check := range definition.Checks {
		if check.Fresh != nil {
			continue
		}
		counts, err := evaluate(ctx, layer, check)
		for errors.Is(err, registry.ErrLocked) && clock.Sleep(ctx, lockRetry) {
			counts, err = evaluate(ctx, layer, check)
		}
		if err != nil {
			problems = append(problems, checks.NotEvaluated(definition, i, err).Problem)
		} else if failure, failed := checks.JudgeTable(definition, i, counts.Rows, counts.Violations); failed {
			problems = append(problems, failure.Problem)
		}
	}
	return problems
}

// checkFreshness runs the freshness checks of a database layer, whose failures are warnings.
func checkFreshness(ctx context.Context, layer *registry.Layer) (problems []model.Problem) {
	definition := layer.Definition()
	for i, check := range definition.Checks {
		if check.Fresh == nil {
			continue
		}
		counts, err := evaluate(ctx, layer, check)
		if err != nil {
			problems = append(problems, checks.FreshNotEvaluated(definition, i, err).Problem)
		} else if counts.Violations > 0 {
			problems = append(problems, checks.Stale(definition, i).Problem)
		}
	}
	return problems
}

func evaluate(ctx context.Context, layer *registry.Layer, check model.Check) (registry.RowCounts, error) {
	rows, err := layer.Rows(ctx)
	if err != nil {
		return registry.RowCounts{}, err
	}
	return rows.Evaluate(ctx, check)
}

// ValidateTables returns what a plan would warn of in the database layers of a catalog, and the failures of their checks.
// It runs every filter and check, so the catalog must use the caller's own connections.
func ValidateTables(ctx context.Context, c *registry.Catalog) (problems []model.Problem) {
	for _, layer := range c.Layers() {
		if layer.InDatabase() {
			problems = append(problems, validateTable(ctx, c.Model(), layer)...)
			problems = append(problems, checkFreshness(ctx, layer)...)
		}
	}
	return problems
}

func validateTable(ctx context.Context, model *model.Model, layer *registry.Layer) []model.Problem {
	ctx, cancel := context.WithTimeout(ctx, defaultTime)
	defer cancel()
	problems := CheckTable(ctx, layer)
	rows, err := layer.Rows(ctx)
	if err != nil {
		return problems // the rest are only warnings
	}
	warnings := rows.Warnings(layer.Definition())
	if found, err := rows.HasFeatures(ctx); err == nil && !found {
		warnings = append(warnings, emptyLayer())
	}
	for _, warning := range warnings {
		problems = append(problems, warning.Problem(model, layer.Definition()))
	}
	return problems
}
