package registry

import (
	"context"
	"errors"
	"slices"

	"github.com/honua-io/honua-gitops/internal/model"
)

// excuseOutages takes the checks of a rollback that could not reach their server out of the list, and returns warnings for
// them. Such a layer responds with 503, which stops a rollback only if the layer works today, and the rollback does not narrow it.
func (r *Registry) excuseOutages(ctx context.Context, checks []layerCheck, narrowed []string, active *Catalog) (rest []layerCheck, warnings []model.Problem) {
	working := r.workingLayers(ctx, checks, narrowed, active)
	excused := make(map[*binding][]layerCheck)
	var order []*binding
	for _, check := range checks {
		if !check.isOutage() || working[check.layer.definition.ID] {
			rest = append(rest, check)
			continue
		}
		check.layer.health.record(check)
		check.layer.unchecked = true // so the verification does not take its failure for a new one
		if excused[check.layer.binding] == nil {
			order = append(order, check.layer.binding)
		}
		excused[check.layer.binding] = append(excused[check.layer.binding], check)
	}
	for _, b := range order {
		warning := b.problem(excused[b])
		warning.Severity = model.Warning
		warnings = append(warnings, warning)
	}
	return rest, warnings
}

// workingLayers returns the layers that have an outage in the checks, are not narrowed, and work in the active catalog, which
// may be nil.
func (r *Registry) workingLayers(ctx context.Context, checks []layerCheck, narrowed []string, active *Catalog) map[string]bool {
	var served []*Layer
	for _, check := range checks {
		id := check.layer.definition.ID
		if active != nil && active.byID[id] != nil && check.isOutage() && !slices.Contains(narrowed, id) {
			served = append(served, active.byID[id])
		}
	}
	working := make(map[string]bool)
	for _, check := range r.checkLayers(ctx, served, forProbe) {
		working[check.layer.definition.ID] = !check.isOutage()
	}
	return working
}

// narrowedLayers returns the layers from which a rollback takes readers, rows or columns. Another connection string does not
// count, or a rollback across the move of a database would break every layer of it.
func narrowedLayers(active, target *model.Model) []string {
	servedSources := make(map[string]model.DataSource, len(active.DataSources))
	for _, source := range active.DataSources {
		servedSources[source.ID] = source
	}
	unmoved := *target
	unmoved.DataSources = slices.Clone(target.DataSources)
	for i, source := range unmoved.DataSources {
		if served, ok := servedSources[source.ID]; ok {
			unmoved.DataSources[i] = served
		}
	}
	return model.NarrowedLayers(active, &unmoved)
}

func (c layerCheck) isOutage() bool { return errors.Is(c.err, ErrUnreachable) }
