package planning

import (
	"iter"
	"strconv"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/aspect"
)

// visible has the aspects of a layer that its readers can notice. Import is left out, so that the same commit has the same
// fingerprints in environments that deployed it before and after an upgrade.
const visible = aspect.All &^ (aspect.SourceName | aspect.Import | aspect.Checks | aspect.Limits)

// LayerFingerprint identifies a layer as it is served.
type LayerFingerprint struct {
	// Definition covers the layer and its data source, without their positions and the layer's checks.
	Definition string
	// Full also covers the layer's files in the repository. Clusters store it, so it must not change between releases.
	Full uint64
}

// fingerprintedLayer is a fingerprint with the parts of a model that it covers.
type fingerprintedLayer struct {
	layer       *model.Layer
	source      *model.DataSource // nil if the model does not define it
	fingerprint LayerFingerprint
}

// LayerFingerprints yields the id and the fingerprint of each layer of a model.
func LayerFingerprints(model *model.Model) iter.Seq2[string, LayerFingerprint] {
	return byLayerID(fingerprintLayers(model, nil))
}

// LayerFingerprints is like the function of that name, for an immutable model. It reuses the fingerprints of the layers
// that the model shares with the environment's last one.
func (c *Versions) LayerFingerprints(model *model.Model) iter.Seq2[string, LayerFingerprint] {
	if c == nil {
		return LayerFingerprints(model)
	}
	last, _ := c.fingerprints.Get(model.Environment)
	layers := fingerprintLayers(model, last)
	c.fingerprints.Add(model.Environment, layers, 1)
	return byLayerID(layers)
}

func fingerprintLayers(m *model.Model, last []fingerprintedLayer) []fingerprintedLayer {
	type sourceDigests struct{ definition, data string }
	var d digester
	digests := map[*model.DataSource]sourceDigests{nil: {}}
	layers := layersWithSources(m)
	for i := range layers {
		l := &layers[i]
		if i < len(last) && last[i].layer == l.layer && aspect.Changed(last[i].source, l.source) == aspect.None {
			l.fingerprint = last[i].fingerprint
			continue
		}
		source, known := digests[l.source]
		if !known {
			source.definition = d.digest(l.source.Type, l.source.ConnectionString, l.source.Options)
			source.data = dataDigest(*l.source)
			digests[l.source] = source
		}
		definition := d.digest(aspect.Only(*l.layer, visible), source.definition)
		full, _ := strconv.ParseUint(d.digest(definition, source.data)[:16], 16, 64) // a digest is hexadecimal
		l.fingerprint = LayerFingerprint{Definition: definition, Full: full}
	}
	return layers
}

func layersWithSources(m *model.Model) []fingerprintedLayer {
	sources := make(map[string]*model.DataSource, len(m.DataSources))
	for i := range m.DataSources {
		sources[m.DataSources[i].ID] = &m.DataSources[i]
	}
	layers := make([]fingerprintedLayer, 0, m.LayerCount())
	for _, service := range m.Services {
		for i := range service.Layers {
			layer := &service.Layers[i]
			layers = append(layers, fingerprintedLayer{layer: layer, source: sources[layer.DataSource]})
		}
	}
	return layers
}

func byLayerID(layers []fingerprintedLayer) iter.Seq2[string, LayerFingerprint] {
	return func(yield func(string, LayerFingerprint) bool) {
		for _, l := range layers {
			if !yield(l.layer.ID, l.fingerprint) {
				return
			}
		}
	}
}
