package rows

import (
	"context"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/reconciler/registry"
)

// keyTimeout limits the look-up of a primary key. It is repeated at the next tick.
const keyTimeout = 5 * time.Second

// withKey returns a record with the primary key that a layer without idColumn keeps. Unlike the baseline, the key outlasts
// other changes of the layer: a commit that corrects a title must not publish a new primary key.
func withKey(ctx context.Context, layer *registry.Layer, record fsm.LayerRows) fsm.LayerRows {
	definition := layer.Definition()
	detectsKey := layer.Remote() && definition.IDColumn == ""
	if detectsKey && record.Key != "" && record.KeyTable == definition.Table {
		return record
	}
	record.Key = ""
	record.KeyTable = ""
	if !detectsKey || layer.Failing() {
		return record
	}
	ctx, cancel := context.WithTimeout(ctx, keyTimeout)
	defer cancel()
	if rows, err := layer.Rows(ctx); err == nil && rows.Key.Name != "" {
		record.Key = rows.Key.Name
		record.KeyTable = definition.Table
	}
	return record
}
