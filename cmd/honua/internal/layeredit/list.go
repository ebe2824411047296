package layeredit

import (
	"cmp"
	"reflect"
	"slices"

	"github.com/honua-io/honua-gitops/internal/model"
)

// Listed describes a layer of the configuration.
type Listed struct {
	ID      string `json:"id"`
	Title   string `json:"title"`
	Service string `json:"service"`
	Access  string `json:"access"` // public or private
	// Type is that of the data source, and Path its file or pattern in the repository, if it has one.
	DataSource string `json:"datasource"`
	Type       string `json:"type"`
	Path       string `json:"path,omitempty"`
	Table      string `json:"table,omitempty"`
	IDColumn   string `json:"idColumn,omitempty"`
	Filter     string `json:"filter,omitempty"`
	// Columns are the listed ones. If there are none, all are published.
	Columns []string `json:"columns"`
	// File has its definition.
	File         string   `json:"file"`
	Environments []string `json:"environments"`
}

// List returns the layers that the environments serve, sorted by id. A layer that differs between environments has an entry
// for each of its forms.
func (e *Editor) List() []Listed {
	list := []Listed{}
	byID := map[string][]int{}
	for _, environment := range e.environments {
		model := e.models[environment]
		for _, service := range model.Services {
			for _, layer := range service.Layers {
				one := describe(model, layer)
				at := slices.IndexFunc(byID[one.ID], func(i int) bool {
					other := list[i]
					other.Environments = nil
					return reflect.DeepEqual(one, other)
				})
				if at < 0 {
					at = len(byID[one.ID])
					byID[one.ID] = append(byID[one.ID], len(list))
					list = append(list, one)
				}
				entry := &list[byID[one.ID][at]]
				entry.Environments = append(entry.Environments, environment)
			}
		}
	}
	slices.SortStableFunc(list, func(a, b Listed) int { return cmp.Compare(a.ID, b.ID) })
	return list
}

func describe(m *model.Model, layer model.Layer) Listed {
	source, _ := m.DataSource(layer.DataSource)
	return Listed{
		ID: layer.ID, Title: layer.Title, Service: layer.Service, Access: Access(layer.Private), DataSource: source.ID, Type: source.Type, Path: source.Path,
		Table: layer.Table, IDColumn: layer.IDColumn, Filter: layer.Filter, Columns: model.PropertyNames(layer.Properties), File: layer.Pos.File,
	}
}

// Access returns the value of the key access.
func Access(private bool) string {
	if private {
		return "private"
	}
	return "public"
}
