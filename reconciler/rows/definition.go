package rows

import (
	"maps"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/aspect"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/internal/syntax/pinned"
)

// accepting has the aspects whose change accepts a layer's rows as they are, and so clears its findings. The data source
// is no such aspect: whichever way the table is reached, a finding is true until the rows or the layer change.
const accepting = aspect.All &^ (aspect.SourceName | aspect.FilePath | aspect.Database | aspect.Connection | aspect.Checks | aspect.Limits)

// definition identifies the definition of a layer to which a baseline belongs.
type definition struct {
	digest string
	// legacy has the digests that earlier releases stored: that of 0.12 with its Unicode tables, and those of 0.6.0,
	// which also cover the connection string.
	legacy []string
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
	sources := make(map[string]pinned.Variants, len(m.DataSources))
	for _, source := range m.DataSources {
		sources[source.ID] = pinned.VariantsOf(func(tables pinned.Tables) string {
			return planning.DigestWith(tables, aspect.Only(source, accepting))
		})
	}
	reduced := model.Model{DataSources: m.DataSources, Services: []model.Service{{Layers: layers}}}
	fingerprints := maps.Collect(planning.LayerFingerprints(&reduced))
	definitions := make(map[string]definition, len(layers))
	for _, layer := range layers {
		digests := pinned.VariantsOf(func(tables pinned.Tables) string {
			return planning.DigestWith(tables, aspect.Only(layer, accepting), sources[layer.DataSource][tables])
		})
		fingerprint := fingerprints[layer.ID]
		definitions[layer.ID] = definition{
			digest: digests[pinned.Current],
			legacy: []string{digests[pinned.Unicode15], fingerprint.Definition, fingerprint.Unicode15.Definition},
		}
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
			definitions[id] = definition{digest: fileDefinition}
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
