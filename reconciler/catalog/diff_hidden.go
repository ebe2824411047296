package catalog

import (
	"slices"
	"strings"
)

// published is what all layers of one file or table show of it together.
type published struct {
	columns    map[string]bool
	allColumns bool
	filters    map[string]bool // "" stands for all rows
}

// uncovered returns, in words, the columns and rows that new layers show of data that the earlier layers showed without them.
// Without that, a second layer of a file would look as harmless as one of a new file.
func uncovered(before, after *Model, isNew func(*Layer) bool) map[*Layer]string {
	var earlier map[string]*published
	found := map[*Layer]string{}
	for layer, keys := range after.keysWhere(isNew) {
		if earlier == nil {
			earlier = before.published()
		}
		if i := slices.IndexFunc(keys, func(key string) bool { return earlier[key] != nil }); i >= 0 {
			found[layer] = earlier[keys[i]].lacks(layer)
		}
	}
	return found
}

// published returns what the model shows of each file and table, by their keys.
func (m *Model) published() map[string]*published {
	all := map[string]*published{}
	for layer, keys := range m.layerKeys() {
		for _, key := range slices.DeleteFunc(keys, func(key string) bool { return !isDataKey(key) }) {
			p := all[key]
			if p == nil {
				p = &published{columns: map[string]bool{}, filters: map[string]bool{}}
				all[key] = p
			}
			p.allColumns, p.filters[layer.Filter], p.columns[layer.IDColumn] = p.allColumns || len(layer.Properties) == 0, true, true
			for _, property := range layer.Properties {
				p.columns[property.Name] = true
			}
		}
	}
	return all
}

// lacks says what a layer of the same data shows beyond p, or returns "".
func (p *published) lacks(layer *Layer) string {
	var shows []string
	names := slices.DeleteFunc(layer.columnNames(), func(name string) bool { return p.columns[name] })
	switch {
	case p.allColumns:
	case len(layer.Properties) == 0:
		shows = append(shows, "every column")
	case len(names) > 0:
		shows = append(shows, theColumns(names))
	}
	if !p.filters[""] && !p.filters[layer.Filter] {
		shows = append(shows, "other rows")
	}
	if len(shows) == 0 {
		return ""
	}
	return "publishes " + strings.Join(shows, " and ") + " of data that were partly hidden"
}

// columnNames returns the columns that a layer names for readers: its properties, and that of its ids.
func (l *Layer) columnNames() []string {
	names := propertyNames(l.Properties)
	if l.IDColumn != "" && !slices.Contains(names, l.IDColumn) {
		names = append(names, l.IDColumn)
	}
	return names
}
