package catalog

import (
	"fmt"
	"slices"
	"strings"
	"sync"
)

// published is the union of the columns and rows that the layers of one file or table expose.
type published struct {
	first      string // the id of one of them
	columns    map[string]bool
	allColumns bool
	filters    map[string]bool // "" stands for all rows
}

// uncovered warns of new layers that can show columns or rows which the earlier layers of the same data leave out. Such a
// layer would otherwise look as harmless as one of a new file.
func uncovered(before, after *Model, isNew func(*Layer) bool) (warnings []string) {
	earlier := sync.OnceValue(before.published)
	for layer, keys := range after.keysWhere(isNew) {
		i := slices.IndexFunc(keys, func(key string) bool { return earlier()[key] != nil })
		if i < 0 {
			continue
		}
		p := earlier()[keys[i]]
		if more := p.lacks(layer); len(more) > 0 {
			warnings = append(warnings, fmt.Sprintf("layer %s reads the same data as layer %s, and can show more of them: %s", layer.ID, p.first, strings.Join(more, "; ")))
		}
	}
	if more := len(warnings) - maxEnumerated; more > 0 {
		return append(warnings[:maxEnumerated], grouped(more)+" more new layers can show more than the earlier layers of their data")
	}
	return warnings
}

// published returns what the model shows of each file and table, by their keys.
func (m *Model) published() map[string]*published {
	all := map[string]*published{}
	for layer, keys := range m.layerKeys() {
		for _, key := range slices.DeleteFunc(keys, func(key string) bool { return !isDataKey(key) }) {
			p := all[key]
			if p == nil {
				p = &published{first: layer.ID, columns: map[string]bool{}, filters: map[string]bool{}}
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

// lacks names the columns and rows that a layer of the same data can show, and that p does not have.
func (p *published) lacks(layer *Layer) (shows []string) {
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
	return shows
}

// columnNames returns the columns that a layer names for readers: its properties, and that of its ids.
func (l *Layer) columnNames() []string {
	names := propertyNames(l.Properties)
	if l.IDColumn != "" && !slices.Contains(names, l.IDColumn) {
		names = append(names, l.IDColumn)
	}
	return names
}
