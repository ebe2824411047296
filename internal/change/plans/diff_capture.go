package plans

import (
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/syntax/connstring"
	"github.com/honua-io/honua-gitops/internal/syntax/duration"
)

// The changes of a data source's capture settings.
const (
	changeCaptureOn       = "capture on"
	changeCaptureOff      = "capture off"
	changeCaptureApproval = "capture approval removed"
	changeCaptureSettings = "capture settings"
)

// captureDifferences is the warning of a plan that turns capture on.
const captureDifferences = ": its layers will be served from captures, like files. Coordinates in a CRS that is " +
	"neither the table's nor WGS 84 can then differ, broken rings are repaired, and JSON values lose their spaces. " +
	"See \"What differs\" in the guide to captured tables"

// captureChanges returns how the capture settings of a data source change.
func (d *differ) captureChanges(before, after *model.DataSource) fieldList {
	old := before.Capture
	next := after.Capture
	change := fieldChange{field: "capture", rule: changeCaptureSettings, before: captureText(old), after: captureText(next)}
	switch {
	case change.before == change.after:
		return nil
	case old == nil:
		change.rule = changeCaptureOn
		change.detail = "its layers are served from reviewed captures, and no longer live"
		d.plan.Warnings = append(d.plan.Warnings, after.ID+captureDifferences)
	case next == nil:
		change.rule = changeCaptureOff
		change.detail = "changes of its tables reach readers without review"
	case old.ApproveAlways && !next.ApproveAlways:
		change.rule = changeCaptureApproval
		change.detail = "changes of its tables no longer always need approval"
	}
	return fieldList{change}
}

// captureOfLayer adds the protection that a layer loses by moving to another data source. captureChanges covers a layer that
// stays with its source.
func (l *fieldList) captureOfLayer(p DataPair) {
	if p.OldSource == nil || p.OldSource.Capture == nil || !p.NewSource.IsDatabase() || model.Fold(p.OldSource.ID) == model.Fold(p.NewSource.ID) {
		return
	}
	old := p.OldSource.Capture
	next := p.NewSource.Capture
	change := fieldChange{field: "capture", before: captureText(old), after: captureText(next)}
	switch {
	case next == nil:
		change.rule = changeCaptureOff
		change.detail = "changes of its table reach readers without review"
	case old.ApproveAlways && !next.ApproveAlways:
		change.rule = changeCaptureApproval
		change.detail = "changes of its table no longer always need approval"
	default:
		return
	}
	*l = append(*l, change)
}

// capturedLayers returns a pair with Before and OldSource for each captured layer of a model.
func capturedLayers(m *model.Model) []DataPair {
	return slices.DeleteFunc(ChangedLayers(m, nil), func(p DataPair) bool { return p.OldSource == nil || p.OldSource.Capture == nil })
}

// bypasses reports whether the new layer may read the table of a captured layer live.
func (p DataPair) bypasses(captured DataPair) bool {
	live := p.NewSource
	if live == nil || live.Type != model.TypePostgreSQL || live.Capture != nil {
		return false
	}
	return mayBeSameTable(p.After.Table, captured.Before.Table) &&
		mayBeSameDatabase(live.ConnectionString, captured.OldSource.ConnectionString)
}

// mayBeSameTable compares two names of tables. Only the database knows the schema of an unqualified name.
func mayBeSameTable(a, b string) bool {
	a = "." + model.Fold(strings.ReplaceAll(a, `"`, ""))
	b = "." + model.Fold(strings.ReplaceAll(b, `"`, ""))
	return strings.HasSuffix(a, b) || strings.HasSuffix(b, a)
}

// mayBeSameDatabase compares the databases of two connection strings by name. A placeholder or a service can stand for any.
func mayBeSameDatabase(a, b string) bool {
	unknown := func(name string) bool { return strings.HasPrefix(name, "\x00") || strings.Contains(name, "${") }
	a = connstring.DatabaseName(a)
	b = connstring.DatabaseName(b)
	return a == b || unknown(a) || unknown(b)
}

// captureText describes the capture settings c for a plan. A nil c means that capturing is off.
func captureText(c *model.Capture) string {
	if c == nil {
		return "off"
	}
	text := "on request"
	if c.Every > 0 {
		text = "every " + duration.Format(c.Every)
	}
	if c.ApproveAlways {
		text += ", always approved by a person"
	}
	return text
}
