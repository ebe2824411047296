package captures

import (
	"cmp"
	"context"
	"io"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/capturefile"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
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

	// vouched is what the comparison with the base covers, and returning what else of the layer readers once had.
	vouched   []capture.Baseline
	returning []returningPart

	change plans.LayerData
	// returned has the changes of the returning parts. lacksBaseline means that one of them could not be compared.
	returned      []plans.LayerData
	lacksBaseline bool
	// results says what became of each column that the layer publishes.
	results map[string]columnResult
}

// compareLayer compares the new rows with an earlier capture, and runs the layer's data checks. It looks only at the
// rows and columns that the layer shows.
func (c *tableComparison) compareLayer(ctx context.Context, layer *model.Layer) *layerComparison {
	l := &layerComparison{tableComparison: c, layer: layer, results: map[string]columnResult{}}
	l.findServedCapture()
	l.chooseBase()
	l.findReturningParts()
	l.compareFeatures(ctx)
	l.exemptColumns()
	l.compareWholeTable(ctx)
	l.compareReturningParts(ctx)
	l.nameIDColumn()
	l.keepExpectedChanges()
	l.addSigns()
	l.requireEvidence()
	l.holdRefusedRows()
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
		// There is no base: this is the table's first capture, or its last one is gone or lacks what the layer needs.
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
	switch {
	case l.base == nil:
		l.change = l.models(ctx, nil, l.newModel(l.rows.file, l.layer))
		l.takeContactSigns(ctx, l.change)
		if l.repeatsLastLoad() {
			l.change.Counts.To = nil // without it, the bounds are not tested
		}
	case l.repeatsServedRows():
		// The rows are unchanged, so compare the base capture with itself. For identical files, the comparison does not
		// match old features to new ones. Such matching could fail for a very large layer.
		l.change = l.models(ctx, l.oldModel(l.base, l.old), l.newModel(capture.FileOf(l.base), l.layer))
	case l.on.owner == "" && l.base == l.served:
		l.change = l.compareWith(ctx, l.base, l.old, l.layer)
	default:
		l.compareAligned(ctx)
	}
}

func (l *layerComparison) oldModel(earlier *fsm.Capture, layer *model.Layer) *model.Model {
	return cmp.Or(l.oldTable, l.on.Table).Model(l.on.environment, capture.FileOf(earlier), layer)
}

func (l *layerComparison) newModel(file capture.File, layer *model.Layer) *model.Model {
	m := l.on.Model(l.on.environment, file, layer)
	m.AsOf = l.rows.taken
	return m
}

// compareWith compares an earlier capture, read as the layer `was`, with the new rows, read as the layer `is`. It records
// the result of the columns that both have.
func (l *layerComparison) compareWith(ctx context.Context, earlier *fsm.Capture, was, is *model.Layer) plans.LayerData {
	change := l.models(ctx, l.oldModel(earlier, was), l.newModel(l.rows.file, is))
	header := capture.ScopeOf(earlier).Header
	_, common := commonProperties(was, is, &header, &l.rows.Header)
	l.setResult(resultOf(change), withGeometry(common))
	return change
}

// compareAligned handles a layer that may be defined differently for the two captures. If a commit hides or reveals rows
// or columns, the commit's own plan already rates that risk. So it compares only what both definitions show.
func (l *layerComparison) compareAligned(ctx context.Context) {
	baseHeader := capture.ScopeOf(l.base).Header
	was, is := alignLayers(l.vouchedLayer(&baseHeader), l.layer, &baseHeader, &l.rows.Header)
	l.change = l.compareWith(ctx, l.base, was, is)

	whole := *l.layer
	whole.RetainedLimits = whole.RetainedLimits.With(l.old.Limits()...) // also check the old layer's bounds
	checked := l.models(ctx, nil, l.newModel(l.rows.file, &whole))
	takeChecks(&l.change, checked)
	l.takeBounds(checked)
	l.takeContactSigns(ctx, checked)

	shownHeader := capture.ScopeOf(cmp.Or(l.served, l.base)).Header
	addUnlistedColumns(&l.change, l.layer, &shownHeader, &l.rows.Header)
}

// repeatsLastLoad reports whether a layer with bounds returns with the load that it last published.
func (l *layerComparison) repeatsLastLoad() bool {
	if l.change.Counts == nil || !l.rows.areThoseOf(l.last) {
		return false
	}
	last, found := capture.CountsOf(l.last)[strings.ToLower(l.layer.ID)]
	return found && last.After == l.change.Counts.After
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
		signs = slices.Concat(firstSigns(l.change.Change), signs)
		// The layer has no base, but the table may have an earlier capture that was taken for another layer, with other columns.
		earlier = cmp.Or(l.state.Capture(l.on.record(l.state).Published()), l.last)
	}
	l.change.Change.Signs = slices.Concat(signs, scopeSigns(capture.ScopeOf(earlier), l.rows))
}

// lostCapture reports whether a restore or a rollback has left the layer without a capture.
func (l *layerComparison) lostCapture() bool { return l.servedBy != nil && l.served == nil }

// sharesColumns reports whether an earlier capture has a layer's ids and geometries, and the columns of its filter.
func sharesColumns(layer *model.Layer, earlier *fsm.Capture, rows rowSet) bool {
	header := capture.ScopeOf(earlier).Header
	was, _ := alignLayers(layer, layer, &header, &rows.Header)
	return header.Has(was)
}

// takeChecks copies the results of the data checks from `checked` into `change`. `checked` was computed for the full layer.
// `change` was computed for a reduced copy of the layer, which has no checks and only the rows and columns that both
// captures show (see alignLayers).
func takeChecks(change *plans.LayerData, checked plans.LayerData) {
	change.Problems = checked.Problems
	change.FailedChecks = checked.FailedChecks
	change.Failure = cmp.Or(change.Failure, checked.Failure)
	if checked.ImportError != nil {
		change.ImportError = checked.ImportError
	}
}

// takeBounds makes the layer's bounds apply to all rows that it shows. `checked` is as in takeChecks.
func (l *layerComparison) takeBounds(checked plans.LayerData) {
	switch {
	case checked.Counts == nil: // the layer has no bounds
	case l.change.Counts != nil:
		l.change.Counts.To = checked.Counts.To
	case l.old.Filter != l.layer.Filter || l.showsMoreThanBase(): // the files are equal, but readers get other rows of them
		l.change.Counts = checked.Counts
		l.change.LimitsBefore = checked.Layer.Limits()
	}
}

// showsMoreThanBase reports whether a layer that is not served now may show rows or columns that nobody had of its base.
func (l *layerComparison) showsMoreThanBase() bool {
	return l.served == nil && l.on.ShowsMoreThanCapture(l.base)
}

// addUnlistedColumns adds the columns that a layer without properties gains or loses with its table. No commit
// asked for that, but alignLayers has left them out.
func addUnlistedColumns(change *plans.LayerData, layer *model.Layer, oldHeader, nextHeader *capturefile.Header) {
	if len(layer.Properties) > 0 || !oldHeader.All || change.Change.Columns == nil {
		return
	}
	change.Change.Columns = new(*change.Change.Columns) // they are shared
	columns := datachange.DiffColumns(oldHeader.Published(layer), nextHeader.Published(layer))
	change.Change.Columns.Added = columns.Added
	change.Change.Columns.Removed = columns.Removed
	change.Layer = layer
	change.Listed = false
}

// scopeSigns returns the signs that only the circumstances of two reads show.
func scopeSigns(published capture.Scope, rows rowSet) (signs []datachange.Sign) {
	if published.Header.RowSecurity && !rows.Header.RowSecurity { // a load that recreates a table drops its policies
		signs = append(signs, datachange.Sign{Code: model.SignHiddenRowsAppear, Message: "the table had row-level security and has lost it"})
	}
	if published.Changed(rows.Definition) {
		signs = append(signs, datachange.Sign{
			Code: model.SignDefinitionChanged, Message: "the views or the row-level security that select the rows have changed",
		})
	}
	return signs
}

// firstSigns returns the signs of a capture that has no base.
func firstSigns(change datachange.Summary) []datachange.Sign {
	if change.After != nil && *change.After == 0 {
		return []datachange.Sign{{Code: model.SignCountDropped, Message: "the layer has no features"}}
	}
	return nil
}

// models compares two models of one layer. before may be nil.
func (t *tenure) models(ctx context.Context, before, after *model.Model) plans.LayerData {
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
	return plans.LayerData{Layer: &after.Services[0].Layers[0], SameData: true, Change: unchanged}
}

// alignLayers returns two definitions of a layer that show the same rows and columns, so that what a commit itself hides or
// reveals raises no sign. If the captures lack the columns for that, each side keeps its own.
func alignLayers(old, next *model.Layer, oldHeader, nextHeader *capturefile.Header) (was, is *model.Layer) {
	was = new(*old)
	is = new(*next)
	was.Properties, is.Properties = commonProperties(old, next, oldHeader, nextHeader)
	was.Properties = orID(was.Properties, old, oldHeader)
	is.Properties = orID(is.Properties, next, nextHeader)
	for _, filter := range []string{old.Filter, next.Filter} {
		for _, side := range []*model.Layer{was, is} {
			side.Filter = filter
			side.VisibleIDs = old.VisibleIDs || next.VisibleIDs
			side.Checks = nil
		}
		if len(was.Properties) > 0 && len(is.Properties) > 0 && oldHeader.Has(was) && nextHeader.Has(is) {
			return was, is
		}
	}
	return old, next
}

// orID replaces an empty list of properties, which would mean all columns, with the layer's id. A comparison then covers only
// ids and geometries.
func orID(properties []model.Property, layer *model.Layer, header *capturefile.Header) []model.Property {
	if id, found := header.Stored(model.Property{Name: cmp.Or(layer.IDColumn, header.Key)}); found && len(properties) == 0 {
		return []model.Property{id}
	}
	return properties
}

// commonProperties returns the columns that both layers publish and both captures have, each with the type that it has on
// that side.
func commonProperties(old, next *model.Layer, oldHeader, nextHeader *capturefile.Header) (was, is []model.Property) {
	before := oldHeader.Published(old)
	for _, p := range nextHeader.Published(next) {
		at := slices.IndexFunc(before, func(b model.Property) bool { return b.Name == p.Name })
		if at < 0 {
			continue
		}
		if stored, found := oldHeader.Stored(before[at]); found {
			was = append(was, stored)
			is = append(is, p)
		}
	}
	return was, is
}
