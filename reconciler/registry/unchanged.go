package registry

import (
	"reflect"
	"slices"

	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// layersToCheck returns the layers of a new catalog that are compared with their sources, and marks the others.
func (r *Registry) layersToCheck(c *Catalog, onlyChanged bool) []*Layer {
	if !onlyChanged {
		return c.layers
	}
	current, release, ok := r.Current(c.environment)
	if !ok {
		return c.layers
	}
	defer release()
	for _, layer := range c.layers {
		served := current.byID[layer.definition.ID]
		layer.unchecked = served != nil && reflect.DeepEqual(served.demands(), layer.demands())
	}
	return slices.DeleteFunc(slices.Clone(c.layers), func(l *Layer) bool { return l.unchecked })
}

// demands returns the definitions of a layer and its source, without their places and without what only people read.
func (l *Layer) demands() [2]any {
	layer, source := *l.definition, l.binding.spec
	layer.Pos, layer.Field, layer.Title, layer.Description = catalog.Position{}, "", "", ""
	source.Pos, source.Overrides, source.Field, source.Description = catalog.Position{}, catalog.Position{}, "", ""
	return [2]any{layer, source}
}
