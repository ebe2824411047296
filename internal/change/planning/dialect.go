package planning

import (
	"slices"

	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
)

// announceCorrections explains the rules for reading files that start with an environment's first deployment in dialect 11. They can
// change features that nobody has edited.
func (r Request) announceCorrections(plan *plans.Plan, changes []plans.LayerData) {
	before := dataDialect(r.Before.Model)
	after := dataDialect(r.After.Model)
	if before == 0 || before >= dialects.LocalTimes || after < dialects.LocalTimes {
		return
	}
	isJSON := map[string]bool{}
	for _, source := range r.After.Model.DataSources {
		isJSON[source.ID] = source.Type == fileformat.GeoJSON || source.Type == fileformat.JSON
	}
	for _, c := range changes {
		isChangedTime := func(p model.Property) bool { return p.Type == "datetime" && c.Change.Columns.Changed[p.Name] > 0 }
		if isJSON[c.Layer.DataSource] && c.Change.Columns != nil && slices.ContainsFunc(c.Layer.Properties, isChangedTime) {
			plan.Warnings = append(plan.Warnings, c.Layer.ID+": from this deployment on, times without a zone are served without one, not as UTC")
		}
		if c.Change.Moved > 0 && c.Layer.SRID != geo.WGS84 && c.Layer.GeometryType != "Point" {
			plan.Warnings = append(plan.Warnings, c.Layer.ID+": from this deployment on, projected shapes that cross 180° are cut there, and count as moved")
		}
	}
}

// dataDialect returns the dialect in which a model's files are read, or 0 if it has none.
func dataDialect(m *model.Model) (dialect model.Dialect) {
	for _, l := range layersWithSources(model.OrEmpty(m)) {
		if l.source != nil {
			dialect = max(dialect, l.source.Dialect)
		}
	}
	return dialect
}
