package registry

import (
	"cmp"
	"context"

	"github.com/honua-io/honua-gitops/internal/model"
)

// Feature ids are public. If a layer without idColumn followed its table's primary key, a migration could publish any
// column. So the key is detected once, and stays until the layer gets another table or an idColumn. The cluster's record
// wins over what this node has detected.

// FixedKey is the id column that the cluster has recorded for a layer.
type FixedKey struct {
	// Table is the layer's table at that time, as the layer names it.
	Table  string `json:"table"`
	Column string `json:"column"`
}

// SetFixedKeys replaces the recorded keys, by environment and layer. The caller must not change the maps afterwards.
func (r *Registry) SetFixedKeys(keys map[string]map[string]FixedKey) { r.keys.Store(&keys) }

// detectsKey reports whether the layer's ids come from a primary key that can change without a commit.
func (l *Layer) detectsKey() bool { return l.Remote() && l.definition.IDColumn == "" }

// keyed returns the definition to pass to the source: with the fixed key as its idColumn, once there is one.
func (l *Layer) keyed() *model.Layer {
	if !l.detectsKey() {
		return l.definition
	}
	fixed := l.withKey.Load()
	if keys := l.binding.registry.keys.Load(); keys != nil {
		recorded, found := (*keys)[l.catalog.environment][l.definition.ID]
		isNew := fixed == nil || fixed.IDColumn != recorded.Column
		if found && recorded.Table == l.definition.Table && isNew {
			fixed = l.definitionWith(recorded.Column)
			l.withKey.Store(fixed)
		}
	}
	return cmp.Or(fixed, l.definition)
}

func (l *Layer) definitionWith(key string) *model.Layer {
	definition := *l.definition
	definition.IDColumn = key
	return &definition
}

// openKeyed returns the open source, after it has fixed the layer's key. Every request that returns ids starts with it.
func (l *Layer) openKeyed(ctx context.Context) (*opened, error) {
	open, err := l.binding.source(ctx)
	if err != nil {
		return nil, err
	}
	profiler, ok := open.entry.source.(Profiler)
	if !ok || !l.detectsKey() || l.keyed() != l.definition {
		return open, nil
	}
	table, err := profiler.Table(ctx, l.definition)
	if err != nil {
		return nil, l.binding.fail(open, err)
	}
	l.withKey.CompareAndSwap(nil, l.definitionWith(table.Key.Name))
	return open, nil
}

// inheritKeys takes over the keys of the layers that read the same table in the catalog that is served, which may be nil.
func (c *Catalog) inheritKeys(served *Catalog) {
	for _, layer := range c.layers {
		if !layer.detectsKey() || layer.keyed() != layer.definition || served == nil {
			continue
		}
		earlier := served.byID[layer.definition.ID]
		if earlier == nil || !earlier.detectsKey() || earlier.definition.Table != layer.definition.Table {
			continue
		}
		if key := earlier.keyed().IDColumn; key != "" {
			layer.withKey.Store(layer.definitionWith(key))
		}
	}
}
