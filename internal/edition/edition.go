// Package edition names the editions of layers. An edition is one state of a layer on repository files or on a captured
// table: its data, and the parts of its definition that affect its features (I31).
package edition

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"

	"github.com/honua-io/honua-gitops/internal/aspect"
	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/model"
)

const (
	// featureAspects are the aspects of a layer's definition that can change its features.
	featureAspects = aspect.Table | aspect.Geometry | aspect.Shape | aspect.Filter | aspect.Columns

	idBytes = 8
)

// ID returns the id of a layer's edition, which is the same on every node. A captured layer must be bound to its capture.
// The id is empty if the source can change without a deployment or a capture, as a live table can.
func ID(source model.DataSource, layer *model.Layer) string {
	if source.Data.SHA256 == "" {
		return ""
	}
	// The index key covers the files, their options and the version of the importer. layer.Time is added because it is not one
	// of featureAspects, although it decides which features the datetime parameter selects.
	parts := []any{dataset.SpecOf(source, layer).Key(), aspect.Only(*layer, featureAspects), layer.Time}
	hash := sha256.New()
	_ = json.NewEncoder(hash).Encode(parts) // encoding strings and numbers cannot fail
	return hex.EncodeToString(hash.Sum(nil)[:idBytes])
}
