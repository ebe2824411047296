package registry

import (
	"strings"

	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// redacted returns the finding without the position and id of the feature that it quotes, if the layer hides any feature.
// Findings go into stored plans, logs and notifications.
func (f Finding) redacted(layer *catalog.Layer) Finding {
	if (layer.Private || layer.Filter != "") && f.Code == CodeSRID && strings.Contains(f.Message, "position [") {
		f.Message = "found positions that do not fit the reference system, such as metres for degrees or degrees for metres; " +
			"none is quoted, because the layer is private or has a filter"
	}
	return f
}

func redactFindings(findings []Finding, layer *catalog.Layer) (shown []Finding) {
	for _, f := range findings {
		shown = append(shown, f.redacted(layer))
	}
	return shown
}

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
	return layer.problem(f.redacted(definition))
}
