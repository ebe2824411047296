package node

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"path/filepath"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// layerKeys are the id columns that the cluster has recorded, by environment and layer.
type layerKeys = map[string]map[string]registry.FixedKey

// layerKeysPath names the file with the recorded keys, for a start without a leader.
func (n *Node) layerKeysPath() string {
	return filepath.Join(n.config.DataDirectory, "layer-keys.json")
}

func (n *Node) loadLayerKeys() {
	err := n.files.ReadRecord(n.layerKeysPath(), &n.savedKeys)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		n.config.Logger.Warn("layers without idColumn use the present primary keys until this node has caught up with a leader", "error", err)
	}
	n.config.Registry.SetFixedKeys(n.savedKeys)
}

// followLayerKeys passes the keys of a state to the registry, and saves them. A failed write is repeated with the next state.
func (n *Node) followLayerKeys(ctx context.Context, state *fsm.State) {
	keys := layerKeys{}
	maps.Copy(keys, n.savedKeys) // the state may still lack an environment that this node serves
	for env := range state.Environments() {
		recorded := map[string]registry.FixedKey{}
		for rows := range state.WatchedLayers(env.Name) {
			if rows.Key != "" {
				recorded[rows.Layer] = registry.FixedKey{Table: rows.KeyTable, Column: rows.Key}
			}
		}
		keys[env.Name] = recorded
		if len(recorded) == 0 {
			delete(keys, env.Name)
		}
	}
	n.config.Registry.SetFixedKeys(keys)
	if maps.EqualFunc(keys, n.savedKeys, maps.Equal) {
		return
	}
	if err := n.files.WriteRecord(n.layerKeysPath(), keys); err != nil {
		n.config.Logger.WarnContext(ctx, "the id columns of layers were not saved", "error", err)
		return
	}
	n.savedKeys = keys
}
