package captureloop

import (
	"cmp"
	"context"
	"io"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/datachange"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/capturefile"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// layerComparison holds the working state while the new rows are compared for one layer of the table.
type layerComparison struct {
	*tableComparison

	layer *model.Layer
	// servedBy is the captured table that the layer reads in the active version, and `served` is that table's published
	// capture. Both may be nil.
	servedBy *capture.Table
	served   *fsm.Capture
	// base is the capture that the new rows are compared with, or nil. It is read with the layer definition `old` and the
	// table definition oldTable.
	base     *fsm.Capture
	old      *model.Layer
	oldTable *capture.Table

	change catalog.LayerData
}

// compareLayer compares the new rows with an earlier capture, and runs the layer's data checks. It looks only at the
// rows and columns that the layer shows.
func (c *tableComparison) compareLayer(ctx context.Context, layer *model.Layer) *layerComparison {
	l := &layerComparison{tableComparison: c, layer: layer}
	l.findServedCapture()
	l.chooseBase()
	l.compareFeatures(ctx)
	l.nameIDColumn()
	l.keepExpectedChanges()
	l.addSigns()
	if len(l.change.Limits()) > 0 {
		l.change.History = capture.History(slices.Collect(c.state.Captures(c.on.environment, c.on.Name)), layer, &c.rows.Header)
	}
	return l
}

// findServedCapture sets servedBy and served. It looks the layer up by its id and not by its table, because a commit may give
// the layer another data source or table.
func (l *layerComparison) findServedCapture() {
	l.servedBy, l.old = capture.TableOf(l.on.active, l.layer.ID)
	l.oldTable = l.servedBy
	if l.servedBy != nil {
		l.served = l.state.Capture(l.state.CapturedTable(l.on.environment, l.servedBy.Name).Published())
	}
}

// chooseBase chooses the capture that the new rows are compared with. The order of the cases matters.
func (l *layerComparison) chooseBase() {
	newer := servedBeforeRollback(l.state, l.on)
	switch {
	case l.servedBy == nil && l.last != nil && l.last.Retained && sharesColumns(l.layer, l.last, l.rows):
		// The layer is new, renamed or enabled again, but its table was published before. Compare with the table's last
		// published capture. Otherwise renaming a layer would bypass its change limits.
		l.base = l.last
		l.old = l.layer
		l.oldTable = l.on.Table
	case l.served == nil:
		// There is no base: this is the layer's first capture, or its last capture is no longer retained.
	case newer != nil && !l.repeatsServedRows() && sharesColumns(l.layer, newer, l.rows):
		// A rollback has brought back an older capture, which may have rows that were since deleted from the table.
		// Compare with the capture that was served just before the rollback. That capture already lacks those rows, so
		// removing them again does not count as a change and needs no approval (I30).
		l.base = newer
	default:
		l.base = l.served
	}
}

// repeatsServedRows reports whether the new rows equal those of the served capture, even if the two files use different
// versions of the capture file format. It always returns false if the rows were read for a deployment that is not active
// yet.
func (l *layerComparison) repeatsServedRows() bool {
	return l.on.owner == "" && l.rows.upgrades(l.served, l.layer)
}

// compareFeatures sets l.change. It matches the features of the base capture with the new features to find what changed,
// and runs the layer's data checks.
func (l *layerComparison) compareFeatures(ctx context.Context) {
	before := func(layer *model.Layer) *model.Model {
		return l.oldTable.Model(l.on.environment, capture.FileOf(l.base), layer)
	}
	after := func(file capture.File, layer *model.Layer) *model.Model {
		m := l.on.Model(l.on.environment, file, layer)
		m.AsOf = l.rows.taken
		return m
	}
	switch {
	case l.base == nil:
		l.change = l.models(ctx, nil, after(l.rows.file, l.layer))
		l.takeContactSigns(ctx, l.change)
	case l.repeatsServedRows():
		// The rows are unchanged, so compare the base capture with itself. For identical files, the comparison does not
		// match old features to new ones. Such matching could fail for a very large layer.
		l.change = l.models(ctx, before(l.old), after(capture.FileOf(l.base), l.layer))
	case l.on.owner == "" && l.base == l.served:
		l.change = l.models(ctx, before(l.old), after(l.rows.file, l.layer))
	default:
		// The layer may be defined differently for the two captures. If a commit hides or reveals rows or columns, the
		// commit's own plan already rates that risk. So compare only the rows and columns that both definitions show.
		baseHeader := capture.ScopeOf(l.base).Header
		was, is := alignLayers(l.old, l.layer, &baseHeader, &l.rows.Header)
		l.change = l.models(ctx, before(was), after(l.rows.file, is))
		whole := *l.layer
		whole.RetainedLimits = whole.RetainedLimits.With(l.old.Limits()...) // also check the old layer's bounds
		checked := l.models(ctx, nil, after(l.rows.file, &whole))
		takeChecks(&l.change, checked)
		l.takeContactSigns(ctx, checked)
		shownHeader := capture.ScopeOf(cmp.Or(l.served, l.base)).Header
		addUnlistedColumns(&l.change, l.layer, &shownHeader, &l.rows.Header)
	}
}

// nameIDColumn sets Counts.IDColumn to the layer's idColumn, or else to the table's primary key. If the layer has a
// change limit for that column, the limit then applies to changes of feature ids.
func (l *layerComparison) nameIDColumn() {
	if l.base != nil && l.change.Counts != nil {
		counts := *l.change.Counts // copy, because the comparer caches the original
		counts.IDColumn = cmp.Or(l.layer.IDColumn, l.rows.Header.Key)
		l.change.Counts = &counts
	}
}

// keepExpectedChanges sets l.change.Expected if the two compared capture files are identical. The comparison leaves the
// field empty in that case, but addSigns can still report a sign of a broken export, such as a changed view definition. A
// code counts as expected only if both the old and the new layer list it in expectedChanges. Otherwise a commit could
// exempt its own capture from review by adding the code.
func (l *layerComparison) keepExpectedChanges() {
	if l.base != nil && !l.change.Replaced {
		isNew := func(code string) bool { return !slices.Contains(l.old.ExpectedChanges(), code) }
		l.change.Expected = slices.DeleteFunc(l.layer.ExpectedChanges(), isNew)
	}
}

// addSigns adds the signs of a broken export that do not come from comparing features, such as an empty first capture or
// a changed view definition.
func (l *layerComparison) addSigns() {
	signs := l.change.Change.Signs
	earlier := l.base
	if earlier == nil {
		signs = slices.Concat(firstSigns(l.change.Change, l.servedBy != nil), signs)
		// The layer has no base, but the table may have an earlier capture that was taken for another layer, with other columns.
		earlier = cmp.Or(l.state.Capture(l.on.record(l.state).Published()), l.last)
	}
	l.change.Change.Signs = slices.Concat(signs, scopeSigns(capture.ScopeOf(earlier), l.rows, l.layer))
}

// sharesColumns reports whether an earlier capture has a layer's filter, and some of its columns.
func sharesColumns(layer *model.Layer, earlier *fsm.Capture, rows rowSet) bool {
	header := capture.ScopeOf(earlier).Header
	was, _ := alignLayers(layer, layer, &header, &rows.Header)
	return header.Has(was)
}

// takeChecks copies the results of the data checks and of changeLimits.bounds from `checked` into `change`. `checked` was
// computed for the full layer. `change` was computed for a reduced copy of the layer, which has no checks and only the
// rows and columns that both captures show (see alignLayers).
func takeChecks(change *catalog.LayerData, checked catalog.LayerData) {
	change.Problems = checked.Problems
	change.FailedChecks = checked.FailedChecks
	change.Failure = cmp.Or(change.Failure, checked.Failure)
	switch {
	case checked.Counts == nil: // the layer has no bounds
	case change.Counts == nil: // the files are equal, but the real layer may show more of their rows
		change.Counts = checked.Counts
		change.LimitsBefore = checked.Layer.Limits()
	default:
		change.Counts.To = checked.Counts.To
	}
	if checked.ImportError != nil {
		change.ImportError = checked.ImportError
	}
}

// addUnlistedColumns adds the columns that a table has gained, and that a layer without properties would publish. No commit
// asked for them, but alignLayers has left them out.
func addUnlistedColumns(change *catalog.LayerData, layer *model.Layer, oldHeader, nextHeader *capturefile.Header) {
	if len(layer.Properties) > 0 || !oldHeader.All || change.Change.Columns == nil {
		return
	}
	change.Change.Columns = new(*change.Change.Columns) // they are shared
	change.Change.Columns.Added = datachange.DiffColumns(oldHeader.Published(layer), nextHeader.Published(layer)).Added
	change.Layer = layer
	change.Listed = false
}

// scopeSigns returns the signs that only the circumstances of two reads show.
func scopeSigns(published capture.Scope, rows rowSet, layer *model.Layer) (signs []datachange.Sign) {
	if published.Header.RowSecurity && !rows.Header.RowSecurity { // a load that recreates a table drops its policies
		signs = append(signs, datachange.Sign{Code: model.SignHiddenRowsAppear, Message: "the table had row-level security and has lost it"})
	}
	if len(layer.Limits()) > 0 && published.Changed(rows.Definition) {
		signs = append(signs, datachange.Sign{
			Code: model.SignDefinitionChanged, Message: "the views or the row-level security that select the rows have changed",
		})
	}
	return signs
}

// firstSigns returns the signs of a layer's first capture. lost means that a restore has left it without a published one.
func firstSigns(change datachange.Summary, lost bool) []datachange.Sign {
	switch {
	case lost:
		return []datachange.Sign{{Code: model.SignNotCompared, Message: "there is no published capture to compare with"}}
	case change.After != nil && *change.After == 0:
		return []datachange.Sign{{Code: model.SignCountDropped, Message: "the layer has no features"}}
	}
	return nil
}

// models compares two models of one layer. before may be nil.
func (t *tenure) models(ctx context.Context, before, after *model.Model) catalog.LayerData {
	changes := t.config.Comparer.Models(ctx, before, after, func(sha256 string) io.WriterTo {
		if blobs := t.config.Files.Blobs(); blobs.Has(sha256) { // the state may not know it yet
			return blobs.File(sha256)
		}
		return t.config.Files.File(ctx, sha256)
	})
	if len(changes) > 0 {
		return changes[0]
	}
	unchanged := datachange.Summary{Compared: true, Columns: &datachange.ColumnChanges{}}
	return catalog.LayerData{Layer: &after.Services[0].Layers[0], SameData: true, Change: unchanged}
}

// alignLayers returns two definitions of a layer that show the same rows and columns, so that what a commit itself hides or
// reveals raises no sign. If the captures lack the columns for that, each side keeps its own.
func alignLayers(old, next *model.Layer, oldHeader, nextHeader *capturefile.Header) (was, is *model.Layer) {
	common := commonProperties(old, next, oldHeader, nextHeader)
	for _, filter := range []string{old.Filter, next.Filter} {
		was, is = new(*old), new(*next)
		for _, side := range []*model.Layer{was, is} {
			side.Filter = filter
			side.Properties = common
			side.Checks = nil
		}
		if len(common) > 0 && oldHeader.Has(was) && nextHeader.Has(is) {
			return was, is
		}
	}
	return old, next
}

func commonProperties(old, next *model.Layer, oldHeader, nextHeader *capturefile.Header) []model.Property {
	before := slices.DeleteFunc(oldHeader.Published(old), func(p model.Property) bool {
		return !slices.ContainsFunc(oldHeader.Columns, func(c capturefile.Column) bool { return c.Name == p.Name && c.Type == p.Type })
	})
	return slices.DeleteFunc(nextHeader.Published(next), func(p model.Property) bool {
		return !slices.ContainsFunc(before, func(b model.Property) bool { return b.Name == p.Name && b.Type == p.Type })
	})
}
