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
func (m *Model) tables() (map[tableKey]*tableUse, []tableKey) {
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
			for _, column := range append([]string{layer.IDColumn, layer.GeometryColumn}, propertyNames(layer.Properties)...) {
				if column != "" && !use.has[column] {
					use.has[column], use.columns = true, append(use.columns, column)
				}
			}
		}
	}
	return uses, order
}

// migrations lists the tables and columns that only the new model names: somebody must have created them first.
func migrations(before, after *Model) (list []string) {
	old, _ := before.tables()
	now, order := after.tables()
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
