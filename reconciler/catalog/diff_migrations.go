package catalog

import "fmt"

// tableKey names a table. With another connection it may be in another database, whatever the id of the data source.
type tableKey struct{ sourceType, connection, table string }

// tableUse is what the layers of a model read from a table.
type tableUse struct {
	source  string
	columns []string
	has     map[string]bool
}

// tables returns the tables of databases that a model reads, and their order.
func (m *Model) tables(filterColumns func(string) []string) (map[tableKey]*tableUse, []tableKey) {
	uses := map[tableKey]*tableUse{}
	var order []tableKey
	sources := byID(m.DataSources, sourceID)
	for s := range m.Services {
		for i := range m.Services[s].Layers {
			layer := &m.Services[s].Layers[i]
			source := sources[fold(layer.DataSource)]
			if source == nil || source.committed() || source.Type == TypeGeoJSON {
				continue
			}
			key := tableKey{source.Type, source.ConnectionString, layer.Table}
			use := uses[key]
			if use == nil {
				use = &tableUse{source: source.ID, has: map[string]bool{}}
				uses[key], order = use, append(order, key)
			}
			columns := append([]string{layer.IDColumn, layer.GeometryColumn}, propertyNames(layer.Properties)...)
			if filterColumns != nil && layer.Filter != "" {
				columns = append(columns, filterColumns(layer.Filter)...)
			}
			for _, column := range columns {
				if column != "" && !use.has[column] {
					use.has[column], use.columns = true, append(use.columns, column)
				}
			}
		}
	}
	return uses, order
}

// Migrations lists the tables and columns that only the new model names: somebody must have created them first.
// filterColumns returns the columns in a filter, which this package cannot read. It and the models may be nil.
func Migrations(before, after *Model, filterColumns func(filter string) []string) (list []string) {
	old, _ := orEmpty(before).tables(filterColumns)
	now, order := orEmpty(after).tables(filterColumns)
	for _, key := range order {
		use, earlier := now[key], old[key]
		if earlier == nil {
			list = append(list, fmt.Sprintf("%s needs the table %s with %s", use.source, key.table, theColumns(use.columns)))
			continue
		}
		var added []string
		for _, column := range use.columns {
			if !earlier.has[column] {
				added = append(added, column)
			}
		}
		if len(added) > 0 {
			list = append(list, fmt.Sprintf("%s needs %s in the table %s", use.source, theColumns(added), key.table))
		}
	}
	return list
}
