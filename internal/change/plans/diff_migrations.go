package plans

import (
	"fmt"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
)

// tableKey names a table. With another connection it may be in another database, whatever the id of the data source.
type tableKey struct{ sourceType, connection, table string }

func tableKeyOf(source *model.DataSource, layer *model.Layer) tableKey {
	return tableKey{source.Type, source.ConnectionString, layer.Table}
}

// tableUse is what the layers of a model read from a table.
type tableUse struct {
	source  string
	layers  []string
	columns []string
	has     map[string]bool
}

// usedTables returns how m uses each database table, and the keys of that map in the order of first use.
func usedTables(m *model.Model, filterColumns func(string) []string) (map[tableKey]*tableUse, []tableKey) {
	uses := map[tableKey]*tableUse{}
	var order []tableKey
	sources := model.SourcesByID(m)
	for s := range m.Services {
		for i := range m.Services[s].Layers {
			layer := &m.Services[s].Layers[i]
			source := sources[model.Fold(layer.DataSource)]
			if !source.IsDatabase() {
				continue
			}
			key := tableKeyOf(source, layer)
			use := uses[key]
			if use == nil {
				use = &tableUse{source: source.ID, has: map[string]bool{}}
				uses[key] = use
				order = append(order, key)
			}
			use.layers = append(use.layers, layer.ID)
			columns := append([]string{layer.IDColumn, layer.GeometryColumn}, model.PropertyNames(layer.Properties)...)
			if filterColumns != nil && layer.Filter != "" {
				columns = append(columns, filterColumns(layer.Filter)...)
			}
			for _, column := range columns {
				if column != "" && !use.has[column] {
					use.has[column] = true
					use.columns = append(use.columns, column)
				}
			}
		}
	}
	return uses, order
}

// migrations lists the tables and columns that only the new model names: somebody must have created them first.
// filterColumns returns the columns in a filter, which this package cannot read. It and the models may be nil.
func migrations(before, after *model.Model, filterColumns func(filter string) []string) (list []string) {
	return MigrationsWithData(before, after, filterColumns, nil)
}

// MigrationsWithData is Migrations for a caller that has looked up the tables. It marks what exists already.
func MigrationsWithData(before, after *model.Model, filterColumns func(filter string) []string, data []LayerData) (list []string) {
	fits := map[string]bool{}
	for _, d := range data {
		fits[d.Layer.ID] = d.Table != nil && d.Table.Fits
	}
	old, _ := usedTables(model.OrEmpty(before), filterColumns)
	now, order := usedTables(model.OrEmpty(after), filterColumns)
	for _, key := range order {
		use := now[key]
		earlier := old[key]
		if earlier == nil {
			list = append(list, fmt.Sprintf("%s needs the table %s with %s%s", use.source, key.table, datachange.NameColumns(use.columns), use.mark(fits)))
			continue
		}
		var added []string
		for _, column := range use.columns {
			if !earlier.has[column] {
				added = append(added, column)
			}
		}
		if len(added) > 0 {
			list = append(list, fmt.Sprintf("%s needs %s in the table %s%s", use.source, datachange.NameColumns(added), key.table, use.mark(fits)))
		}
	}
	return list
}

// mark returns the suffix for a table that fits all of its layers that were looked up, or "".
func (u *tableUse) mark(fits map[string]bool) string {
	mark := ""
	for _, layer := range u.layers {
		fit, lookedUp := fits[layer]
		switch {
		case fit:
			mark = " (exists already)"
		case lookedUp:
			return ""
		}
	}
	return mark
}
