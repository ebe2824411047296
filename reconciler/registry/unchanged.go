package registry

import (
	"reflect"
	"slices"

	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// unchangedFrom maps each layer to the layer of an earlier catalog that reads the same data in the same way.
func (c *Catalog) unchangedFrom(earlier *Catalog) map[*Layer]*Layer {
	unchanged := make(map[*Layer]*Layer, len(c.layers))
	var was, is demands // reused, because reflection moves them to the heap
	sameSource := make(map[[2]*binding]bool, len(c.bindings))
	for _, layer := range c.layers {
		served := earlier.byID[layer.definition.ID]
		if served == nil {
			continue
		}
		was = served.demands()
		is = layer.demands()
		sources := [2]*binding{served.binding, layer.binding}
		sameSource[sources] = sameSource[sources] || reflect.DeepEqual(&was.Source, &is.Source)
		if sameSource[sources] && reflect.DeepEqual(&was.Layer, &is.Layer) {
			unchanged[layer] = served
		}
	}
	return unchanged
}

// layersToCheck returns the layers of a new catalog that are compared with their sources, and marks the others.
func (r *Registry) layersToCheck(c *Catalog, in BuildInput, unchanged map[*Layer]*Layer) []*Layer {
	if !in.OnlyChanged {
		return c.layers
	}
	if in.Active != nil {
		active := &Catalog{model: in.Active, byID: make(map[string]*Layer)}
		active.addLayers(newBinder(r, in.Active))
		unchanged = c.unchangedFrom(active)
	}
	for layer := range unchanged {
		layer.unchecked = true
	}
	return slices.DeleteFunc(slices.Clone(c.layers), func(l *Layer) bool { return l.unchecked })
}

// inherit takes over the health and the open source of a served layer. The source may work although it could not be
// opened again.
func (l *Layer) inherit(served *Layer) {
	l.health = served.health
	open := served.binding.open.Load()
	if open != nil && l.binding.open.CompareAndSwap(nil, open) {
		l.binding.registry.pool.hold(open.entry.key)
	}
}

// demands are the definitions of a layer and its source, without the fields that do not affect how data are read.
type demands struct {
	Layer  catalog.Layer
	Source catalog.DataSource
}

func (l *Layer) demands() demands {
	layer := *l.definition
	layer.Pos, layer.Field = catalog.Position{}, ""
	layer.Title, layer.Description, layer.Terms = "", "", catalog.Terms{}
	layer.Private, layer.AccessFile = false, ""
	layer.Checks = slices.Clone(layer.Checks)
	for i := range layer.Checks {
		layer.Checks[i].Pos = catalog.Position{}
	}
	source := l.binding.spec
	source.Pos, source.Overrides, source.Field = catalog.Position{}, catalog.Position{}, ""
	source.Description = ""
	return demands{layer, source}
}
