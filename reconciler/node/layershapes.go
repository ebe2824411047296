package node

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"path/filepath"
	"reflect"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// layerShapes are the keys and columns that the cluster has recorded, by environment and layer.
type layerShapes = map[string]map[string]registry.FixedShape

// layerShapesPath names the file with the recorded shapes, for a start without a leader.
func (n *Node) layerShapesPath() string {
	return filepath.Join(n.config.DataDirectory, "layer-keys.json")
}

func (n *Node) loadLayerShapes() {
	err := n.files.ReadRecord(n.layerShapesPath(), &n.savedShapes)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		n.config.Logger.Warn("live layers use the present keys and columns of their tables until this node has caught up with a leader", "error", err)
	}
	n.config.Registry.SetFixedShapes(n.savedShapes)
}

// followLayerShapes passes the shapes of a state to the registry, and saves them. A failed write is repeated with the next state.
func (n *Node) followLayerShapes(ctx context.Context, state *fsm.State) {
	shapes := layerShapes{}
	maps.Copy(shapes, n.savedShapes) // the state may still lack an environment that this node serves
	caughtUp := n.config.CaughtUp()
	for env := range state.Environments() {
		recorded := recordedShapes(state, env.Name)
		if !caughtUp { // a state from the middle of the log lacks the later records
			maps.Copy(recorded, n.savedShapes[env.Name])
		}
		shapes[env.Name] = recorded
		if len(recorded) == 0 {
			delete(shapes, env.Name)
		}
	}
	if len(shapes)+len(n.savedShapes) == 0 || reflect.DeepEqual(shapes, n.savedShapes) {
		return
	}
	n.config.Registry.SetFixedShapes(shapes)
	if err := n.files.WriteRecord(n.layerShapesPath(), shapes); err != nil {
		n.config.Logger.WarnContext(ctx, "the keys and columns of live layers were not saved", "error", err)
		return
	}
	n.savedShapes = shapes
}

func recordedShapes(state *fsm.State, environment string) map[string]registry.FixedShape {
	shapes := map[string]registry.FixedShape{}
	for rows := range state.WatchedLayers(environment) {
		shape := registry.FixedShape{Table: rows.KeyTable, Column: rows.Key, Secured: rows.SecuredTables}
		if len(rows.FixedColumns) > 0 {
			shape.Columns = map[string][]string{}
		}
		for _, t := range rows.FixedColumns {
			shape.Columns[t.Table] = t.Columns
		}
		if shape.Column != "" || shape.Columns != nil || len(shape.Secured) > 0 {
			shapes[rows.Layer] = shape
		}
	}
	return shapes
}
