package registry

import (
	"slices"

	"github.com/honua-io/honua-gitops/internal/model/aspect"
)

// dataAspects has the aspects that may affect how a layer's data are read.
const dataAspects = aspect.All &^ (aspect.Labels | aspect.Access | aspect.Limits)

// unchangedFrom maps each layer to the layer of an earlier catalog that reads the same data in the same way.
func (c *Catalog) unchangedFrom(earlier *Catalog) map[*Layer]*Layer {
	unchanged := make(map[*Layer]*Layer, len(c.layers))
	sameSource := make(map[[2]*binding]bool, len(c.bindings))
	for _, layer := range c.layers {
		served := earlier.byID[layer.definition.ID]
		if served == nil {
			continue
		}
		sources := [2]*binding{served.binding, layer.binding}
		if _, compared := sameSource[sources]; !compared {
			sameSource[sources] = !aspect.Changed(&served.binding.spec, &layer.binding.spec).Any(dataAspects)
		}
		if sameSource[sources] && !aspect.Changed(served.definition, layer.definition).Any(dataAspects) {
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
		active := &Catalog{bound: in.Active, byID: make(map[string]*Layer)}
		active.addLayers(newBinder(r, in.Active))
		unchanged = c.unchangedFrom(active)
	}
	for _, layer := range c.layers {
		_, isUnchanged := unchanged[layer]
		layer.unchecked = isUnchanged || layer.binding.lacksCapture() // only a rollback is staged without its captures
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
