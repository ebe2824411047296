package plans

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
	"github.com/honua-io/honua-gitops/internal/model/exposure"
)

// The changes of exposure.
const (
	changePublic       = "made public"
	changePrivate      = "made private"
	changePrivateData  = "publishes private data"
	changeOtherService = "shares private data"
	changeWithheldData = "shows withheld data"
	changeFilterWider  = "filter widened"
	changeFilterHidden = "filter on a hidden column"
)

// exposureDiff finds the gains of each layer between two models.
type exposureDiff struct {
	change *exposure.Change
	// first means that nothing was deployed before.
	first bool
	// grants and gains are those of the new model, by the ids of its layers.
	grants map[string]*exposure.Grant
	gains  map[string]*exposure.Gain
	// restricted has the layers whose id, file or table a stored restriction covers as a whole, each with its key.
	restricted map[string]string
}

// newExposureDiff compares two models, of which either may be nil. data has what is known of the new one's files, by
// the folded ids of their layers.
func newExposureDiff(old, next *model.Model, data map[string]*LayerData) *exposureDiff {
	before := model.OrEmpty(old)
	after := model.OrEmpty(next)
	grants := after.Grants()
	e := &exposureDiff{first: old == nil, grants: map[string]*exposure.Grant{}, gains: map[string]*exposure.Gain{}, restricted: map[string]string{}}
	for i := range grants {
		g := &grants[i]
		e.grants[g.Layer] = g
		data[model.Fold(g.Layer)].refine(g)
	}
	var remembered []exposure.Grant
	for _, r := range grantRestrictions(before.InForce) {
		remembered = append(remembered, r.Grant())
	}
	e.change = exposure.NewChange(before.Grants(), grants, remembered)
	for _, gain := range e.change.Gains() {
		e.gains[gain.Layer] = &gain
	}
	if stored := model.IndexRestrictions(before.InForce); len(stored) > 0 {
		for layer, keys := range after.LayerKeys() {
			i := slices.IndexFunc(keys, func(key string) bool {
				_, found := stored[key]
				return found && !(data[model.Fold(layer.ID)].featureless() && strings.HasPrefix(key, model.KeyContent))
			})
			if i >= 0 && !layer.Private {
				e.restricted[layer.ID] = keys[i]
			}
		}
	}
	return e
}

// featureless reports whether the layer is known to have no features. l may be nil.
func (l *LayerData) featureless() bool {
	return l != nil && l.Change.After != nil && *l.Change.After == 0
}

// refine adds what the data show to the grant of their layer. l may be nil.
func (l *LayerData) refine(g *exposure.Grant) {
	if l.featureless() {
		g.Sources = slices.Clone(g.Sources)
		for i := range g.Sources {
			g.Sources[i].Contents = nil
		}
	}
	if l != nil && len(l.Columns) > 0 {
		stated := slices.DeleteFunc(g.Columns, func(column string) bool { return column == exposure.OtherColumns })
		g.Columns = exposure.NewColumns(append(stated, l.Columns...)...)
	}
}

// changes returns what the rules of exposure say about a layer. old is nil if the layer is new.
func (e *exposureDiff) changes(old, next *model.Layer) (changes []fieldChange) {
	gain := e.gains[next.ID]
	disclosure := e.disclosure(next)
	switch {
	case old != nil && old.Private && !next.Private:
		changes = append(changes, fieldChange{
			field: "access", rule: changePublic, detail: "the layer was private, and becomes public", before: model.AccessPrivate, after: model.AccessPublic,
		})
	case old != nil && !old.Private && next.Private:
		changes = append(changes, fieldChange{field: "access", rule: changePrivate, before: model.AccessPublic, after: model.AccessPrivate})
	case disclosure != "" && e.first:
		changes = append(changes, fieldChange{field: "access", rule: changePrivateData, detail: disclosure, atMost: model.RiskHigh})
	case disclosure != "":
		changes = append(changes, fieldChange{field: "access", rule: changePrivateData, detail: disclosure})
	}
	switch {
	case gain == nil || disclosure != "":
	case gain.Private != nil:
		changes = append(changes, fieldChange{field: "access", rule: changeOtherService, detail: fmt.Sprintf(
			"%s gain %s, which only the readers of service %s could read", audienceText(gain.Grant), columnsText(gain.Disclosed), gain.Private.Audience)})
	case gain.Withholder != nil && !e.first:
		changes = append(changes, fieldChange{field: "access", rule: changeWithheldData, detail: fmt.Sprintf(
			"shows %s, which layer %s of the same data withholds", withheldText(gain), gain.Withholder.Layer)})
	}
	if hidden := e.change.HiddenFilterColumns(e.grants[next.ID], next.Filter); len(hidden) > 0 {
		changes = append(changes, fieldChange{field: "filter", rule: changeFilterHidden, detail: fmt.Sprintf(
			"the filter tests %s, which %s cannot read; the visible rows reveal something about it", datachange.NameColumns(hidden), audienceText(e.grants[next.ID]))})
	}
	return changes
}

// disclosure says which private data a layer makes public, or returns "".
func (e *exposureDiff) disclosure(layer *model.Layer) string {
	gain := e.gains[layer.ID]
	key := e.restricted[layer.ID]
	switch {
	case layer.Private:
		return ""
	case strings.HasPrefix(key, model.KeyLayer):
		return "the layer was private, and becomes public"
	case gain != nil && gain.Private != nil && gain.Private.Layer != "":
		return fmt.Sprintf("the public gains %s, which the private layer %s shows", columnsText(gain.Disclosed), gain.Private.Layer)
	case gain != nil && gain.Private != nil:
		return fmt.Sprintf("the public gains %s, which a private layer of service %s showed", columnsText(gain.Disclosed), gain.Private.Audience)
	case key != "":
		return "publishes a file or table that was served only privately"
	}
	return ""
}

func audienceText(g *exposure.Grant) string {
	if g.IsPublic() {
		return "the public"
	}
	return "the readers of service " + g.Audience
}

// columnsText names gained columns. The geometry is among them only if it is gained for some rows, so the rows are new.
func columnsText(columns exposure.Columns) string {
	named := columns.Named()
	all := columns.Contains(exposure.OtherColumns)
	switch {
	case columns.HasGeometry() && all:
		return "features with every column"
	case columns.HasGeometry() && len(named) > 0:
		return "features with " + datachange.NameColumns(named)
	case columns.HasGeometry():
		return "the geometries of features"
	case all:
		return "every other column"
	case len(named) > 0:
		return datachange.NameColumns(named)
	}
	return "the ids of features"
}

func withheldText(gain *exposure.Gain) string {
	if gain.Withheld.HasGeometry() {
		return "other " + strings.TrimPrefix(columnsText(gain.Withheld), "the geometries of ")
	}
	return columnsText(gain.Withheld)
}

// filterChanges says how the filter of a layer changes. Only the quoted message has the text of the filter.
func filterChanges(old, next *model.Layer) []fieldChange {
	if old.Filter == next.Filter {
		return nil
	}
	was := exposure.ParseRows(old.Filter)
	is := exposure.ParseRows(next.Filter)
	change := fieldChange{field: "filter", rule: "filter", before: cmp.Or(old.Filter, "none"), after: cmp.Or(next.Filter, "none")}
	visible := "public"
	if next.Private {
		visible = "visible to its readers"
	}
	switch {
	case slices.Equal(was, is):
		change.rule = changeFilterSpacing
	case len(was) == 0:
		change.detail = "a filter is added, so fewer rows are " + visible
		change.quoted = fmt.Sprintf("the filter %s is added, so fewer rows are %s", next.Filter, visible)
	case is.Within(was):
		change.detail = "the filter gets another condition, so fewer rows are " + visible
		change.quoted = fmt.Sprintf("the filter narrows from %s to %s, so fewer rows are %s", old.Filter, next.Filter, visible)
	case len(is) == 0:
		change.rule = changeFilterWider
		change.detail = "the filter is removed, so all rows become " + visible
		change.quoted = fmt.Sprintf("the filter %s is removed, so all rows become %s", old.Filter, visible)
	default:
		change.rule = changeFilterWider
		change.detail = "the filter changes, so more rows may become " + visible
		change.quoted = fmt.Sprintf("the filter changes from %s to %s, so more rows may become %s", old.Filter, next.Filter, visible)
	}
	return []fieldChange{change}
}

// access adds a change of the access of a service. Its layers have the risk.
func (l *fieldList) access(old, next bool) {
	if old != next {
		*l = append(*l, fieldChange{field: "access", rule: "access", before: model.AccessText(old), after: model.AccessText(next)})
	}
}

// publication describes what a new layer shows: its audience, columns, id and filter. columns are those that its file
// has, if they are known.
func publication(layer *model.Layer, source *model.DataSource, columns []string) string {
	var parts []string
	if layer.Private {
		parts = append(parts, model.AccessPrivate+", for service "+layer.Service)
	}
	switch {
	case len(layer.Properties) > 0:
		parts = append(parts, "publishes "+datachange.NameColumns(model.PropertyNames(layer.Properties)))
	case len(columns) > 0:
		parts = append(parts, everyColumn(source)+": "+enumerate(columns))
	default:
		parts = append(parts, everyColumn(source))
	}
	if layer.IDColumn != "" {
		parts = append(parts, "ids from "+layer.IDColumn)
	}
	if layer.Filter != "" {
		return strings.Join(parts, "; ") + filterClause + layer.Filter
	}
	return strings.Join(parts, "; ")
}

// filterClause begins the last clause of a new layer's Item.Detail, which is its filter. Stored plans are redacted by
// this text, so it must never change.
const filterClause = "; only rows where "

// WithoutFilters returns the plan without the text of filters in its lines, for readers who may not know them. The lines
// still say how each filter changes. Reasons is dropped: RiskReasons has no such text.
func (p Plan) WithoutFilters() Plan {
	p.Reasons = nil
	p.Added = slices.Clone(p.Added)
	p.Modified = slices.Clone(p.Modified)
	for i := range p.Added {
		if before, _, hasFilter := strings.Cut(p.Added[i].Detail, filterClause); hasFilter {
			p.Added[i].Detail = before + "; only rows that a filter selects"
		}
	}
	for i := range p.Modified {
		if change := &p.Modified[i]; change.Kind == KindLayer {
			change.Values = slices.DeleteFunc(slices.Clone(change.Values), func(v FieldChange) bool { return v.Field == "filter" })
		}
	}
	return p
}
