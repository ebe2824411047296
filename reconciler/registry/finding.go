package registry

import "github.com/honua-io/honua-gitops/reconciler/catalog"

// Problem reports a finding about a layer of a model, in the words and at the place that a strict build uses.
func (f Finding) Problem(model *catalog.Model, definition *catalog.Layer) catalog.Problem {
	layer := Layer{definition: definition}
	for s := range model.Services {
		for l := range model.Services[s].Layers {
			if &model.Services[s].Layers[l] == definition {
				layer.index = layerIndex{s, l}
			}
		}
	}
	return layer.problem(f)
}
