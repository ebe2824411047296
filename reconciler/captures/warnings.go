package captures

import (
	"slices"

	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
)

// explainDefinition returns a warning that tells the reviewer what lies behind the sign definition-changed, or nothing. Only
// digests of the definitions are stored, so it can name the tables, but not quote the SQL.
func (c *tableComparison) explainDefinition(plan plans.Plan) []string {
	raised := slices.ContainsFunc(plan.Reasons, func(r plans.Reason) bool { return r.Code == model.SignDefinitionChanged })
	if !raised || c.last == nil || len(c.last.BaseTables) == 0 {
		return nil
	}
	before := capture.RelationNames(c.last.BaseTables)
	after := slices.Sorted(slices.Values(c.rows.source.BaseTables))
	if slices.Equal(before, after) {
		return []string{c.on.Name + " reads the same tables as before, so check its views, policies and grants. After a dump and restore " +
			"or a major upgrade, PostgreSQL may only print them differently: then approve this capture once"}
	}
	return []string{c.on.Name + " now reads " + planning.ListNames(after) + " instead of " + planning.ListNames(before) +
		". If each load has a new table, give it the name of the old one and recreate the view with the same text, which needs no approval"}
}

// foreignKeyWarnings returns a warning if the table refers to other captured tables, or nothing. The plan of a commit has the
// same warning, but only if the environment was already connected to the database.
func (c *tableComparison) foreignKeyWarnings() []string {
	var layers []string
	for _, other := range c.on.siblings {
		if other.Name != c.on.Name && c.on.RefersTo(c.rows.Read, other) {
			layers = append(layers, other.Layers[0].ID)
		}
	}
	if len(layers) == 0 {
		return nil
	}
	return []string{c.on.Layers[0].ID + ": " + datachange.ForeignKeyWarning(layers)}
}
