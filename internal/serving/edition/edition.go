// Package edition computes the ids of editions. An edition is one state of a layer's features. A new edition begins when
// the layer's data change, or when a part of its definition that affects the features changes, such as its filter (I31).
// Only layers that read repository files or a captured table have editions.
package edition

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"

	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/aspect"
)

const (
	// featureAspects selects the fields of a layer's definition that can change its features.
	featureAspects = aspect.Table | aspect.Import | aspect.Geometry | aspect.Shape | aspect.Filter | aspect.Columns

	idBytes = 8
)

// ID returns the id of a layer's edition, which is the same on every node. The id is empty if the data can change without
// a deployment or a capture, as in a table that is queried live. For a captured table, pass the source and layer from the
// model that capture.Binding.Apply returns, because those refer to the capture's file instead of the database.
func ID(source model.DataSource, layer *model.Layer) string {
	if source.Data.SHA256 == "" {
		return ""
	}
	// Spec.Key is a hash of the data files, the options for reading them and the version of the importer. layer.Time is
	// not in featureAspects, but must be hashed too, because it decides which features the datetime parameter selects.
	parts := []any{dataset.SpecOf(source, layer).Key(), aspect.Only(*layer, featureAspects), layer.Time}
	hash := sha256.New()
	_ = json.NewEncoder(hash).Encode(parts) // encoding strings and numbers cannot fail
	return hex.EncodeToString(hash.Sum(nil)[:idBytes])
}
