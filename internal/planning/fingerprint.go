package planning

import (
	"iter"
	"strconv"

	"github.com/honua-io/honua-gitops/internal/aspect"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// visible has the aspects of a layer that its readers can notice.
const visible = aspect.All &^ (aspect.SourceName | aspect.Checks)

// LayerFingerprint identifies a layer as it is served.
type LayerFingerprint struct {
	// Definition covers the layer and its data source, without their positions and the layer's checks.
	Definition string
	// Full also covers the layer's files in the repository. Clusters store it, so it must not change between releases.
	Full uint64
}

// LayerFingerprints yields the id and the fingerprint of each layer of a model.
func LayerFingerprints(model *catalog.Model) iter.Seq2[string, LayerFingerprint] {
	return func(yield func(string, LayerFingerprint) bool) {
		type sourceDigests struct{ definition, data string }
		var d digester
		sources := make(map[string]sourceDigests, len(model.DataSources))
		for _, s := range model.DataSources {
			sources[s.ID] = sourceDigests{definition: d.digest(s.Type, s.ConnectionString, s.Options), data: dataDigest(s)}
		}
		for _, service := range model.Services {
			for _, layer := range service.Layers {
				source := sources[layer.DataSource]
				definition := d.digest(aspect.Only(layer, visible), source.definition)
				full, _ := strconv.ParseUint(d.digest(definition, source.data)[:16], 16, 64) // a digest is hexadecimal
				if !yield(layer.ID, LayerFingerprint{Definition: definition, Full: full}) {
					return
				}
			}
		}
	}
}
