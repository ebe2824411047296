package registry

import (
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
)

// Withheld is a data source that may not be opened yet, and the layers that read from it.
type Withheld struct {
	DataSource string   `json:"dataSource"`
	Type       string   `json:"type"`
	Layers     []string `json:"layers"`
	// New says that no data source with that id is in use. Otherwise its type or connection has changed.
	New bool `json:"new"`
	// Place is the server that the connection string names, or empty if it is not known.
	Place string `json:"place,omitempty"`
}

// Locator is a Driver that can read the server from a connection string, without expanding it and without
// connecting.
type Locator interface {
	// Place returns the address of the server and no other part of the string, or "" if it cannot find one.
	Place(template string) string
}

// Place returns the server that a data source names, or "" if it is not known.
func (r *Registry) Place(source model.DataSource) string {
	if locator, ok := r.config.Drivers[source.Type].(Locator); ok {
		return locator.Place(source.ConnectionString)
	}
	return ""
}

// InUse removes the layers from an unapproved model whose data sources must not be opened yet. Whoever writes a data
// source decides where its password is sent. So the model keeps only sources that are in use with the same type and
// connection, files whose connection has no placeholder, and the sources in opened, which somebody who may approve
// the model chose to open. active is nil if the environment serves nothing.
func InUse(next, active *model.Model, opened []string) (*model.Model, []Withheld) {
	allowed := *next
	allowed.Services = nil
	withheld := map[string]*Withheld{}
	var order []string
	for _, service := range next.Services {
		kept := service
		kept.Layers = nil
		for _, layer := range service.Layers {
			source, found := next.DataSource(layer.DataSource)
			if found && (mayOpen(source, active) || slices.Contains(opened, source.ID)) {
				kept.Layers = append(kept.Layers, layer)
				continue
			}
			w := withheld[source.ID]
			if w == nil {
				w = &Withheld{DataSource: source.ID, Type: source.Type, New: !knows(active, source.ID)}
				withheld[source.ID] = w
				order = append(order, source.ID)
			}
			w.Layers = append(w.Layers, layer.ID)
		}
		allowed.Services = append(allowed.Services, kept)
	}
	list := make([]Withheld, 0, len(order))
	for _, id := range order {
		list = append(list, *withheld[id])
	}
	return &allowed, list
}

func mayOpen(source model.DataSource, active *model.Model) bool {
	if source.Type != model.TypePostgreSQL && !strings.Contains(source.ConnectionString, "${") {
		return true
	}
	if active == nil {
		return false
	}
	now, _ := active.DataSource(source.ID) // without one, now has no type
	return now.Type == source.Type && now.ConnectionString == source.ConnectionString
}

func knows(active *model.Model, id string) bool {
	if active == nil {
		return false
	}
	_, found := active.DataSource(id)
	return found
}
