package capture

import (
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/model"
)

// ServedModel returns a model with only one layer of the active version, which reads its published capture and has no checks.
// It returns nil if the layer is not captured.
func ServedModel(versions *planning.Versions, state *fsm.State, environment, layerID string) *model.Model {
	tables, _ := Active(versions, state, state.Environment(environment)) // if the version cannot be read, there is no plan to warn in
	table, layer := TableOf(tables, layerID)
	if table == nil {
		return nil
	}
	unchecked := *layer
	unchecked.Checks = nil
	return table.Model(environment, FileOf(state.Capture(state.CapturedTable(environment, table.Name).Published())), &unchecked)
}
