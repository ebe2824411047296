package compare

import (
	"context"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/capturefile"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/internal/syntax/connstring"
)

// foreignKeyWarnings returns warnings, by layer id, for the layers in `pairs`, which switch from a live table to
// captures. A layer gets a warning if its table has a foreign key to the table of another captured layer. Foreign keys
// are looked up only for the layers in `live`, whose databases can be queried. Errors are ignored here, because
// captureWarnings reports a layer that cannot be read.
func foreignKeyWarnings(
	ctx context.Context, budget *scanBudget, after *model.Model, pairs []plans.DataPair, live map[string]*registry.Layer,
) map[string][]string {
	keys := map[string]capturefile.ForeignKeys{}
	for _, p := range pairs {
		if layer := live[p.Before.ID]; layer != nil {
			_ = budget.run(ctx, func(ctx context.Context) error {
				rows, err := layer.Rows(ctx)
				if err == nil {
					keys[p.After.ID], err = rows.ForeignKeys(ctx)
				}
				return err
			})
		}
	}
	captured := slices.DeleteFunc(plans.ChangedLayers(nil, after), func(p plans.DataPair) bool {
		return p.NewSource == nil || p.NewSource.Capture == nil
	})
	warnings := map[string][]string{}
	for _, p := range pairs {
		if ids := referencedLayers(p, captured, keys); len(ids) > 0 {
			warnings[p.After.ID] = []string{datachange.ForeignKeyWarning(ids)}
		}
	}
	return warnings
}

// referencedLayers follows the foreign keys of one layer (`from`), and returns the ids of the captured layers whose
// tables they reference.
func referencedLayers(from plans.DataPair, captured []plans.DataPair, keys map[string]capturefile.ForeignKeys) (ids []string) {
	own := keys[from.After.ID]
	for _, other := range captured {
		tables := keys[other.After.ID].BaseTables
		if tables == nil { // its table was not queried, so use the name in the configuration
			name := strings.ReplaceAll(other.After.Table, `"`, "")
			tables = []string{name, "public." + name}
		}
		// Ignore foreign keys from a table to itself, because all layers of one table are published together.
		refers := other.After.Table != from.After.Table &&
			slices.ContainsFunc(own.Referenced, func(table string) bool { return slices.Contains(tables, table) })
		if refers && connstring.DatabaseName(from.NewSource.ConnectionString) == connstring.DatabaseName(other.NewSource.ConnectionString) {
			ids = append(ids, other.After.ID)
		}
	}
	return ids
}
