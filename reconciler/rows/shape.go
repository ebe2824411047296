package rows

import (
	"context"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// keyTimeout limits the look-up of a primary key or of columns. It is repeated at the next tick.
const keyTimeout = 5 * time.Second

// withKey returns a record with the primary key that a layer without idColumn keeps. Unlike the baseline, the key outlasts
// other changes of the layer: a commit that corrects a title must not publish a new primary key.
func withKey(ctx context.Context, state *fsm.State, environment string, layer *registry.Layer, record fsm.LayerRows) fsm.LayerRows {
	definition := layer.Definition()
	detectsKey := layer.Remote() && definition.IDColumn == ""
	if key := capturedKey(state, environment, definition); key != "" {
		record.Key = key
		record.KeyTable = definition.Table
		return record
	}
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

// capturedKey returns the key of a captured layer without idColumn, which it keeps if it becomes live, and otherwise "". The
// data source of such a layer has the name of its captured table.
func capturedKey(state *fsm.State, environment string, layer *model.Layer) string {
	table := state.CapturedTable(environment, layer.DataSource)
	if table == nil || layer.IDColumn != "" {
		return ""
	}
	return capture.ScopeOf(state.Capture(table.Published())).Header.Key
}

// withColumns returns a record with the columns that a live layer without properties keeps (I40). They are those that this
// node serves, so that a column which appears before they are recorded stays out too.
func withColumns(ctx context.Context, layer *registry.Layer, record fsm.LayerRows) fsm.LayerRows {
	if !layer.DetectsColumns() {
		return record
	}
	table := layer.TableKey()
	if record.HasColumnsOf(table) {
		return record
	}
	if layer.FixedColumns() == nil && !layer.Failing() {
		ctx, cancel := context.WithTimeout(ctx, keyTimeout)
		defer cancel()
		_, _ = layer.Rows(ctx) // fixes the columns, if the table can be read
	}
	if columns := layer.FixedColumns(); columns != nil {
		record.FixedColumns = append(slices.Clip(record.FixedColumns), fsm.TableColumns{Table: table, Columns: columns})
	}
	return record
}

// withSecurity returns a record that has the layer's table among its secured ones, if that has row-level security (I40).
func withSecurity(ctx context.Context, state *fsm.State, layer *registry.Layer, record fsm.LayerRows) fsm.LayerRows {
	if !layer.Remote() || !state.FormatEnabled(format.SecuredTables) || slices.Contains(record.SecuredTables, layer.TableKey()) {
		return record
	}
	if _, known := layer.Secured(); !known && !layer.Failing() {
		ctx, cancel := context.WithTimeout(ctx, keyTimeout)
		defer cancel()
		_, _ = layer.Rows(ctx) // looks the table up, if it can be read
	}
	if secured, _ := layer.Secured(); secured {
		record.SecuredTables = append(slices.Clip(record.SecuredTables), layer.TableKey())
	}
	return record
}
