package captures

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/capturefile"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/changelimit"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
	"github.com/honua-io/honua-gitops/internal/model/exposure"
)

// A capture vouches only for what readers could see when it was published (I29). So rows and columns that were hidden, and
// that a commit or a rollback shows again, are compared with the last capture that showed them. If they cannot be, they wait.

// returningPart is a part of a layer that readers once had, and for which the layer's base does not vouch.
type returningPart struct {
	baseline capture.Baseline
	// properties return. withFeatures means that the rows themselves do too, with their ids and geometries.
	properties   []model.Property
	withFeatures bool
	// exclusions are filters that leave out the rows for which newer captures vouch.
	exclusions []string
}

// findReturningParts sets l.vouched and l.returning.
func (l *layerComparison) findReturningParts() {
	if l.lostCapture() || (l.on.owner == "" && l.base == l.served) {
		return
	}
	last := cmp.Or(l.base, l.last)
	baselines := l.on.baselines(l.state, last)
	if l.served != nil && l.base == l.served { // that comparison covers only what the layer shows now
		l.vouched = []capture.Baseline{{Columns: l.columnsOf(l.old), Rows: exposure.ParseRows(l.old.Filter), Filter: l.old.Filter}}
	} else if last != nil {
		l.vouched = slices.DeleteFunc(slices.Clone(baselines), func(b capture.Baseline) bool { return b.CaptureID != last.ID })
	}
	for i, baseline := range baselines {
		part := l.partOf(baseline, slices.Concat(l.vouched, baselines[:i]))
		if part.withFeatures || len(part.properties) > 0 {
			l.returning = append(l.returning, part)
		}
	}
}

func (l *layerComparison) columnsOf(layer *model.Layer) exposure.Columns {
	names := model.PropertyNames(l.rows.Header.Published(layer))
	return exposure.NewColumns(append(names, exposure.Geometry(layer.GeometryColumn))...)
}

// partOf returns what the layer shows of a baseline, except for what newer ones include.
func (l *layerComparison) partOf(baseline capture.Baseline, newer []capture.Baseline) returningPart {
	rows := slices.Concat(exposure.ParseRows(l.layer.Filter), baseline.Rows)
	slices.Sort(rows)
	columns := slices.DeleteFunc(l.columnsOf(l.layer), func(column string) bool {
		shows := func(b capture.Baseline) bool { return b.Shows(rows, column) }
		return !shows(baseline) || slices.ContainsFunc(newer, shows)
	})
	part := returningPart{baseline: baseline, withFeatures: columns.HasGeometry()}
	part.properties = slices.DeleteFunc(l.rows.Header.Published(l.layer), func(p model.Property) bool { return !columns.Contains(p.Name) })
	for _, b := range newer {
		if b.Filter != "" && b.Shows(b.Rows, columns...) {
			part.exclusions = append(part.exclusions, complementOf(b.Filter))
		}
	}
	return part
}

// complementOf returns a filter that selects at least the rows that another one hides. NOT alone would miss the nulls.
func complementOf(filter string) string {
	terms := []string{"NOT (" + filter + ")"}
	for _, name := range cql.PropertyNames(filter) {
		terms = append(terms, `"`+strings.ReplaceAll(name, `"`, `""`)+`" IS NULL`)
	}
	return strings.Join(terms, " OR ")
}

// narrowed returns a layer with more filters. It leaves out those that read a column which one of the captures lacks, so
// the result may have more rows than were asked for.
func narrowed(layer model.Layer, filters []string, headers ...*capturefile.Header) *model.Layer {
	for _, filter := range filters {
		lacks := func(h *capturefile.Header) bool { return !hasColumnsOf(filter, h) }
		switch {
		case exposure.ParseRows(layer.Filter).Within(exposure.ParseRows(filter)) || slices.ContainsFunc(headers, lacks):
		case layer.Filter == "":
			layer.Filter = filter
		default:
			layer.Filter = "(" + layer.Filter + ") AND (" + filter + ")"
		}
	}
	return &layer
}

func hasColumnsOf(filter string, header *capturefile.Header) bool {
	return !slices.ContainsFunc(cql.PropertyNames(filter), func(name string) bool {
		_, found := header.Stored(model.Property{Name: name})
		return !found
	})
}

// isWhole reports whether the baseline of a part showed all of the layer.
func (l *layerComparison) isWhole(part returningPart) bool {
	return part.baseline.Shows(exposure.ParseRows(l.layer.Filter), l.columnsOf(l.layer)...)
}

// vouchedLayer returns the definition with which the base is read. If a baseline covers the whole layer, that is only what
// the base showed, because the rest of it may have damage that was repaired since.
func (l *layerComparison) vouchedLayer(header *capturefile.Header) *model.Layer {
	if l.base == l.served || !slices.ContainsFunc(l.returning, l.isWhole) {
		return l.old
	}
	layer := *l.old
	shown := slices.DeleteFunc(header.Published(l.old), func(p model.Property) bool {
		return !slices.ContainsFunc(l.vouched, func(b capture.Baseline) bool { return b.Shows(b.Rows, p.Name) })
	})
	layer.Properties = orID(shown, l.old, header)
	var filters []string
	for _, b := range l.vouched {
		filters = append(filters, "("+cmp.Or(b.Filter, "TRUE")+")")
	}
	return narrowed(layer, []string{strings.Join(filters, " OR ")}, header, &l.rows.Header)
}

// compareReturningParts sets l.returned.
func (l *layerComparison) compareReturningParts(ctx context.Context) {
	for _, part := range l.returning {
		columns := model.PropertyNames(part.properties)
		switch {
		case part.baseline.Content != "" && part.baseline.Content == l.rows.content:
			l.setResult(identical, columns)
		case l.isEmpty(ctx, part) || l.comparePart(ctx, part):
			l.setResult(compared, columns)
		default:
			l.lacksBaseline = true
		}
	}
}

// comparePart compares a part with its baseline, and reports whether that was possible.
func (l *layerComparison) comparePart(ctx context.Context, part returningPart) bool {
	earlier := l.state.Capture(part.baseline.CaptureID)
	if earlier == nil || !earlier.Retained {
		return false
	}
	if len(part.exclusions) > 0 && l.changeSince(ctx, earlier, part, part.exclusions).Change.Invisible() {
		return true // however much the other rows have changed meanwhile
	}
	change := l.changeSince(ctx, earlier, part, nil) // limits and signs are about a whole layer, not a few of its rows
	if change.Change.Invisible() {
		return true
	}
	// Without the layer's filter, the counts include hidden rows: see compareWholeTable.
	header := capture.ScopeOf(earlier).Header
	if !hasColumnsOf(l.layer.Filter, &header) || change.Failure != "" || resultOf(change) == notCompared {
		return false
	}
	change.Problems = nil // the layer's own comparison has them
	l.returned = append(l.returned, change)
	return true
}

// changeSince compares the columns of a part, in the rows that the layer, the baseline and some more filters all select.
func (l *layerComparison) changeSince(ctx context.Context, earlier *fsm.Capture, part returningPart, more []string) plans.LayerData {
	header := capture.ScopeOf(earlier).Header
	is := *l.layer
	is.Filter = ""
	is = *narrowed(is, append([]string{l.layer.Filter, part.baseline.Filter}, more...), &header, &l.rows.Header)
	is.Properties = orID(part.properties, l.layer, &l.rows.Header)
	was := *cmp.Or(l.old, l.layer) // for its limits
	was.Filter = is.Filter
	was.Properties = is.Properties
	old, next := alignLayers(&was, &is, &header, &l.rows.Header)
	change := l.models(ctx, l.oldModel(earlier, old), l.newModel(l.rows.file, next))
	if !change.Change.Compared || change.Counts == nil {
		return change
	}
	change.Counts = new(*change.Counts) // copy, because the comparer caches the original
	change.Counts.To = nil              // the layer's own comparison tests its bounds
	change.Counts.IDColumn = cmp.Or(l.layer.IDColumn, l.rows.Header.Key)
	switch {
	case !part.withFeatures:
		ignoreFeatures(&change)
	case l.on.owner == "" && l.base != nil && change.Change.Removed > 0:
		// Rows that a rollback has brought back need no approval to go away again (I30). Those that the base has are new losses.
		header = capture.ScopeOf(l.base).Header
		old, next = alignLayers(l.old, l.layer, &header, &l.rows.Header)
		if since := l.models(ctx, l.oldModel(l.base, old), l.newModel(l.rows.file, next)).Change; since.Compared {
			ignoreDeletions(&change, max(0, change.Change.Removed-since.Removed))
		}
	}
	return change
}

// isEmpty reports whether readers get nothing back of a part, as when the rows that a filter hid have been deleted.
func (l *layerComparison) isEmpty(ctx context.Context, part returningPart) bool {
	if l.on.owner == "" || (l.served == nil && l.isWhole(part)) {
		return false // after a rollback, or in a layer that comes back, missing rows are a loss
	}
	layer := narrowed(*l.layer, append([]string{part.baseline.Filter}, part.exclusions...), &l.rows.Header)
	layer.Checks = nil
	count := l.models(ctx, nil, l.newModel(l.rows.file, layer)).Change.After
	return count != nil && *count == 0
}

// ignoreFeatures reduces a change to the values of its columns.
func ignoreFeatures(c *plans.LayerData) {
	kept := c.Counts.Before - c.Change.Removed
	c.Counts = &changelimit.Counts{Before: kept, After: kept, Compared: true, Columns: c.Counts.Columns}
	c.Change = datachange.Summary{
		Before: &kept, After: &kept, Compared: true, Changed: c.Change.Changed, Edited: min(c.Change.Edited, c.Change.Changed),
		Columns: c.Change.Columns, Signs: withoutSigns(c.Change.Signs, reasonsWithoutColumns...),
	}
}

func ignoreDeletions(c *plans.LayerData, count int) {
	c.Counts.Before -= count
	c.Counts.Removed -= count
	c.Change.Before = new(c.Counts.Before)
	c.Change.Edited -= count
	c.Change.Removed -= count
	c.Change.Signs = withoutSigns(c.Change.Signs, model.SignCountDropped)
}

func withoutSigns(signs []datachange.Sign, codes ...string) []datachange.Sign {
	return slices.DeleteFunc(slices.Clone(signs), func(sign datachange.Sign) bool { return slices.Contains(codes, sign.Code) })
}
