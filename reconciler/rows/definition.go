package rows

import (
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/aspect"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// accepting has the aspects whose change accepts a layer's rows as they are, and so clears its findings. The data source
// is no such aspect: whichever way the table is reached, a finding is true until the rows or the layer change.
const accepting = aspect.All &^ (aspect.SourceName | aspect.FilePath | aspect.Database | aspect.Connection | aspect.Checks | aspect.Limits)

// definition identifies the definition of a layer to which a baseline belongs.
type definition struct {
	digest string
	// legacy is the digest in the baselines that 0.6.0 stored. It also covers the connection string.
	legacy string
}

// databaseLayers returns the layers of a model that read a database.
func databaseLayers(model *model.Model) (layers []model.Layer) {
	databases := map[string]bool{}
	for i := range model.DataSources {
		if source := &model.DataSources[i]; source.IsDatabase() {
			databases[source.ID] = true
		}
	}
	for _, service := range model.Services {
		for i := range service.Layers {
			if databases[service.Layers[i].DataSource] {
				layers = append(layers, service.Layers[i])
			}
		}
	}
	return layers
}

// fileDefinition is the digest for a layer that is watched only for its freshness, and so has no baseline.
const fileDefinition = "files"

// definitionsOf returns the definition of each database layer, by id.
func definitionsOf(m *model.Model) map[string]definition {
	layers := databaseLayers(m)
	if len(layers) == 0 {
		return nil
	}
	sources := make(map[string]string, len(m.DataSources))
	for _, source := range m.DataSources {
		sources[source.ID] = planning.Digest(aspect.Only(source, accepting))
	}
	definitions := make(map[string]definition, len(layers))
	for _, layer := range layers {
		digest := planning.Digest(aspect.Only(layer, accepting), sources[layer.DataSource])
		definitions[layer.ID] = definition{digest: digest}
	}
	reduced := model.Model{DataSources: m.DataSources, Services: []model.Service{{Layers: layers}}}
	for id, fingerprint := range planning.LayerFingerprints(&reduced) {
		definitions[id] = definition{digest: definitions[id].digest, legacy: fingerprint.Definition}
	}
	return definitions
}

// watchedDefinitions returns the definition of each layer that is served from a database or has a freshness check, by id.
func watchedDefinitions(c *registry.Catalog) map[string]definition {
	ofTables := definitionsOf(c.Model())
	definitions := map[string]definition{}
	for _, layer := range c.Layers() {
		id := layer.Definition().ID
		switch {
		case layer.InDatabase():
			definitions[id] = ofTables[id]
		case hasFreshCheck(layer.Definition()):
			definitions[id] = definition{digest: fileDefinition, legacy: fileDefinition}
		}
	}
	return definitions
}

// withCurrentDigest returns a record with the layer's digest in place of a legacy one that stands for the same definition.
func (w *Watcher) withCurrentDigest(l *watched, record fsm.LayerRows) fsm.LayerRows {
	w.mu.Lock()
	defer w.mu.Unlock()
	if slices.Contains(l.legacyDigests, record.Definition) {
		record.Definition = l.definition
	}
	return record
}
