package capture

import (
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/datachange"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/model"
)

// LastChanges returns what the newest capture of each table in the active version changed, keyed by layer id in lower
// case. It skips rollbacks and failed captures.
//
// A capture taken before the upgrade to 0.9.0 does not say whether it added contact details (phone numbers or email
// addresses) or dates in the future. To find out, LastChanges compares each capture that adds features or changes values
// with the previous capture (Capture.Base). It skips this comparison if `compare` is nil, or if the file of either
// capture is no longer retained.
func LastChanges(state *fsm.State, environment string, compare planning.Compare) map[string]planning.LastCapture {
	byLayer := map[string]planning.LastCapture{}
	tables, _ := Active(nil, state, state.Environment(environment)) // if the version cannot be read, there is no plan to warn in
	for _, table := range tables {
		c := newestRead(state, environment, table.Name)
		if c == nil {
			continue
		}
		recorded := CountsOf(c)
		base := state.Capture(c.Base)
		canCompare := compare != nil && c.Retained && base != nil && base.Retained
		for _, layer := range table.Layers {
			counts, found := recorded[strings.ToLower(layer.ID)]
			if !found {
				continue
			}
			last := planning.LastCapture{Counts: counts}
			if canCompare && (counts.Added > 0 || len(counts.Columns) > 0) {
				table.compareAgain(&last, layer, base, c, compare)
			}
			byLayer[strings.ToLower(layer.ID)] = last
		}
	}
	return byLayer
}

func newestRead(state *fsm.State, environment, table string) *fsm.Capture {
	for c := range state.Captures(environment, table) {
		if c.RollbackTo == "" && c.State != fsm.CaptureFailed {
			return c
		}
	}
	return nil
}

// compareAgain compares capture c with `base`, and updates the column counts and the ContactDetails flag of `last`. It
// leaves `last` unchanged if the comparison fails.
func (t *Table) compareAgain(last *planning.LastCapture, layer *model.Layer, base, c *fsm.Capture, compare planning.Compare) {
	unchecked := *layer
	unchecked.Checks = nil
	after := t.Model(c.Environment, FileOf(c), &unchecked)
	after.AsOf = time.UnixMilli(c.Taken)
	changes := compare(t.Model(c.Environment, FileOf(base), &unchecked), after)
	if len(changes) == 0 || changes[0].Counts == nil || !changes[0].Counts.Compared {
		return
	}
	last.Counts.Columns = changes[0].Counts.Columns
	last.ContactDetails = slices.ContainsFunc(changes[0].Change.Signs, datachange.Sign.IsContactDetails)
}

// ServedModel returns a model with only one layer of the active version, which reads its published capture and has no checks.
// It returns nil if the layer is not captured.
func ServedModel(versions *planning.Versions, state *fsm.State, environment, layerID string) *model.Model {
	tables, _ := Active(versions, state, state.Environment(environment)) // as in LastChanges
	table, layer := TableOf(tables, layerID)
	if table == nil {
		return nil
	}
	unchecked := *layer
	unchecked.Checks = nil
	return table.Model(environment, FileOf(state.Capture(state.CapturedTable(environment, table.Name).Published())), &unchecked)
}
