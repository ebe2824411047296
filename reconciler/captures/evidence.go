package captures

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
)

// This file decides whether a comparison has covered all that a layer publishes (I29). A capture waits unless each column
// has a result, so a case that nobody thought of costs an approval, and publishes nothing.

// columnResult says why the values of a published column need no further review.
type columnResult uint8

const (
	notCompared columnResult = iota
	compared                 // its changes were counted, so the limits and signs judge them
	identical                // the table has the rows that were last published
	introduced               // readers do not have it now, which a plan rates; if they once did, see returningPart
	reported                 // the comparison failed or was too large, which has a risk reason of its own
)

// geometryColumn stands for the features themselves among the columns: their ids and geometries.
const geometryColumn = ""

func withGeometry(properties []model.Property) []string {
	return append(model.PropertyNames(properties), geometryColumn)
}

func resultOf(change plans.LayerData) columnResult {
	switch {
	case change.Change.Compared:
		return compared
	case change.Failure != "" || slices.ContainsFunc(change.Change.Signs, isNotCompared):
		return reported
	}
	return notCompared
}

func isNotCompared(sign datachange.Sign) bool { return sign.Code == model.SignNotCompared }

// setResult gives a result to those of the columns that have none yet.
func (l *layerComparison) setResult(result columnResult, columns []string) {
	for _, name := range columns {
		l.results[name] = cmp.Or(l.results[name], result)
	}
}

// uncompared returns the published columns that have no result.
func (l *layerComparison) uncompared() []string {
	published := withGeometry(l.rows.Header.Published(l.layer))
	return slices.DeleteFunc(published, func(name string) bool { return l.results[name] != notCompared })
}

// exemptColumns gives a result to the columns that need no comparison.
func (l *layerComparison) exemptColumns() {
	shown := cmp.Or(l.served, l.last) // what readers last got
	switch {
	case l.lostCapture():
	case shown == nil && !l.on.wasPublished(l.state):
		l.setResult(introduced, l.uncompared())
	case l.rows.areThoseOf(shown):
		l.setResult(identical, l.uncompared())
	case shown != nil && shown.Retained:
		header := capture.ScopeOf(shown).Header
		had, _ := commonProperties(cmp.Or(l.old, l.layer), l.layer, &header, &l.rows.Header)
		known := withGeometry(had)
		l.setResult(introduced, slices.DeleteFunc(l.uncompared(), func(name string) bool { return slices.Contains(known, name) }))
	}
}

// compareWholeTable handles a new or renamed layer whose filter reads a column that the last capture lacks. Nobody can tell
// which of the earlier rows the filter would select, so a small change of the table may be a large one of the layer. The
// layer therefore passes only if no row has changed. The counts include hidden rows, and stay out of the review.
func (l *layerComparison) compareWholeTable(ctx context.Context) {
	if l.base != nil || l.lostCapture() || len(l.uncompared()) == 0 {
		return
	}
	unfiltered := *l.layer
	unfiltered.Filter = ""
	if !sharesColumns(&unfiltered, l.last, l.rows) {
		return
	}
	header := capture.ScopeOf(l.last).Header
	was, is := alignLayers(&unfiltered, &unfiltered, &header, &l.rows.Header)
	if l.models(ctx, l.oldModel(l.last, was), l.newModel(l.rows.file, is)).Change.Invisible() {
		l.setResult(compared, withGeometry(is.Properties))
	}
}

// requireEvidence raises the sign not-compared if a column has no result. expectedChanges cannot turn that off: there, the
// code only excuses a layer that is too large.
func (l *layerComparison) requireEvidence() {
	columns := l.uncompared()
	if len(columns) == 0 && !l.lacksBaseline {
		return
	}
	message := "there is no published capture to compare with"
	switch {
	case l.lacksBaseline:
		message = "readers get back rows or columns that cannot be compared with the last capture that showed them"
	case !slices.Contains(columns, geometryColumn):
		message = datachange.NameColumns(columns) + " could not be compared with the published capture"
	case l.last != nil && l.last.Retained && !l.lostCapture():
		message = "the table's last published capture lacks columns that a comparison of this layer needs"
	}
	l.change.Expected = slices.DeleteFunc(slices.Clone(l.change.Expected), func(code string) bool { return code == model.SignNotCompared })
	l.hold(datachange.Sign{Code: model.SignNotCompared, Message: message})
}

// hold adds a sign that makes the capture wait, even if it is its table's first one.
func (l *layerComparison) hold(sign datachange.Sign) {
	l.change.Change.Signs = append(slices.Clip(l.change.Change.Signs), sign)
	l.held = true
}

// holdRefusedRows makes a deployment's capture wait if its rows were rejected or rolled back under another name. The
// guards of the state machine follow a table's name and its layers, but a commit can change both at once.
func (l *layerComparison) holdRefusedRows() {
	if l.on.owner == "" || l.rows.areThoseOf(l.served) {
		return
	}
	var newest *fsm.Capture // a later approval of the same rows overrules a refusal
	for record := range l.state.CapturedTables(l.on.environment) {
		for c := range l.state.Captures(record.Environment, record.Name) {
			decided := isRefused(record, c) || (c.State == fsm.CapturePublished && c.Required > 0)
			if decided && l.rows.areThoseOf(c) && (newest == nil || c.Ordinal > newest.Ordinal) {
				newest = c
			}
		}
	}
	if newest == nil || newest.State == fsm.CapturePublished {
		return
	}
	isGuarded := func(record *fsm.CapturedTable) bool {
		return record.Name == newest.Table && (record.Rejected != "" || record.AfterRollback)
	}
	if !slices.ContainsFunc(l.state.TableHistory(l.on.environment, l.on.Name, l.on.Identity()).Records(), isGuarded) {
		message := fmt.Sprintf("these are the rows of capture %s of table %s, which is %s", newest.ID, newest.Table, newest.State)
		l.hold(datachange.Sign{Code: model.ReasonRefusedRows, Message: message})
	}
}

// isRefused reports whether a person has refused the rows of a capture. Rejecting a rollback refuses no rows, and neither
// does the automatic rollback of a deployment, which sets no guard.
func isRefused(record *fsm.CapturedTable, c *fsm.Capture) bool {
	return (c.State == fsm.CaptureRejected && c.RollbackTo == "") || (c.State == fsm.CaptureRolledBack && record.AfterRollback)
}
