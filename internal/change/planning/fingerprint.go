package planning

import (
	"iter"
	"slices"
	"strconv"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/aspect"
	"github.com/honua-io/honua-gitops/internal/syntax/pinned"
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
	// Unicode15 has both as 0.12 computed them.
	Unicode15 struct {
		Definition string
		Full       uint64
	}
}

// Stored returns the value of Full under which the layer is among some times, whichever release has recorded them.
func (f LayerFingerprint) Stored(times []fsm.LayerTime) uint64 {
	isEarlier := func(t fsm.LayerTime) bool { return t.Fingerprint == f.Unicode15.Full }
	if f.Unicode15.Full != f.Full && slices.ContainsFunc(times, isEarlier) {
		return f.Unicode15.Full
	}
	return f.Full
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
	current := newFingerprinter(pinned.Current)
	earlier := newFingerprinter(pinned.Unicode15)
	layers := layersWithSources(m)
	for i := range layers {
		l := &layers[i]
		if i < len(last) && last[i].layer == l.layer && aspect.Changed(last[i].source, l.source) == aspect.None {
			l.fingerprint = last[i].fingerprint
			continue
		}
		f := &l.fingerprint
		f.Definition, f.Full = current.fingerprint(l)
		f.Unicode15.Definition = f.Definition
		f.Unicode15.Full = f.Full
		if current.differs { // most models need no second pass
			f.Unicode15.Definition, f.Unicode15.Full = earlier.fingerprint(l)
		}
	}
	return layers
}

// fingerprinter hashes each data source only once.
type fingerprinter struct {
	digester
	sources map[*model.DataSource]sourceDigests
}

type sourceDigests struct{ definition, data string }

func newFingerprinter(tables pinned.Tables) *fingerprinter {
	return &fingerprinter{tables: tables, sources: map[*model.DataSource]sourceDigests{nil: {}}}
}

func (f *fingerprinter) fingerprint(l *fingerprintedLayer) (definition string, full uint64) {
	source, known := f.sources[l.source]
	if !known {
		source.definition = f.digest(l.source.Type, l.source.ConnectionString, l.source.Options)
		source.data = dataDigest(*l.source)
		f.sources[l.source] = source
	}
	definition = f.digest(aspect.Only(*l.layer, visible), source.definition)
	full, _ = strconv.ParseUint(f.digest(definition, source.data)[:16], 16, 64) // a digest is hexadecimal
	return definition, full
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
