package catalog

import (
	"cmp"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/changelimit"
)

// The changes of a layer's change limits.
const (
	changeLimitRaised  = "change limit raised" // or removed
	changeLimitLowered = "change limit lowered"
)

// DefaultLimits returns the change limits of a captured layer that states none.
func (l *Layer) DefaultLimits() changelimit.Limits {
	expected := l.ExpectedChanges()
	return changelimit.Limits{Expects: changelimit.Expectations{
		CountDropped: slices.Contains(expected, SignCountDropped),
		Duplicates:   slices.Contains(expected, SignDuplicates),
		MostMoved:    slices.Contains(expected, SignMostMoved),
		MostReplaced: slices.Contains(expected, SignMostReplaced),
		NotCompared:  slices.Contains(expected, SignNotCompared),
	}}
}

// Limits returns all change limits that apply to the layer, its own first. l may be nil.
func (l *Layer) Limits() changelimit.Set {
	switch {
	case l == nil:
		return nil
	case l.ChangeLimits == nil:
		return l.RetainedLimits
	}
	return changelimit.Set{*l.ChangeLimits}.With(l.RetainedLimits...)
}

// UnknownLimitColumns returns a message for each column that has its own limit, and is not among those that the data give the
// layer. idColumn is the column of the ids if the layer names none, or "".
func (l *Layer) UnknownLimitColumns(published []Property, idColumn string) (messages []string) {
	if l.ChangeLimits == nil || len(l.ChangeLimits.Columns) == 0 {
		return nil
	}
	known := append(propertyNames(published), cmp.Or(l.IDColumn, idColumn, changelimit.DefaultIDName))
	for _, name := range l.ChangeLimits.ColumnNames() {
		if !slices.Contains(known, name) {
			messages = append(messages, unknownLimitColumn(name, known))
		}
	}
	return messages
}

// LimitEntries returns the model's own change limits, as an activation records them. m may be nil.
func (m *Model) LimitEntries() (entries []string) {
	for layer := range orEmpty(m).layers() {
		if layer.ChangeLimits != nil {
			entries = append(entries, changelimit.Entry(layer.ID, *layer.ChangeLimits))
		}
	}
	return entries
}

// WithLimits returns the model with the limits of some recorded entries in effect beside its own. m may be nil.
func (m *Model) WithLimits(entries string) *Model {
	if m == nil || entries == "" {
		return m
	}
	recorded := changelimit.ByLayer(entries)
	return m.mapLayers(func(layer *Layer) {
		isOwn := func(limits changelimit.Limits) bool {
			return layer.ChangeLimits != nil && layer.ChangeLimits.Equal(limits)
		}
		if retained := slices.DeleteFunc(slices.Clone(recorded[strings.ToLower(layer.ID)]), isOwn); len(retained) > 0 {
			layer.RetainedLimits = retained
		}
	})
}

// changeLimits adds the change of a layer's limits. The defaults that come with capturing are no change of the layer.
func (l *fieldList) changeLimits(p DataPair) {
	before := p.Before.Limits()
	after := p.After.Limits()
	change := fieldChange{field: changeLimitsKey, rule: changeLimitRaised, before: limitsText(before), after: limitsText(after)}
	var effects []string
	switch {
	case len(after) == 0 && len(before) > 0:
		effects = append(effects, "the layer no longer has change limits")
	case len(before) > 0:
		if raised := before.Raises(after); len(raised) > 0 {
			effects = append(effects, "the change limits rise: "+enumerate(raised))
		}
	}
	if after.StatesRemoved() && !before.StatesRemoved() {
		effects = append(effects, "the limit removed replaces the sign "+SignCountDropped)
	}
	if after.StatesMoved() && !before.StatesMoved() {
		effects = append(effects, "the limit moved replaces the sign "+SignMostMoved)
	}
	change.detail = strings.Join(effects, "; ")
	switch {
	case len(effects) > 0:
	case change.before == change.after:
		return
	case change.after == defaultLimitsText && len(before) == 0 && p.NewSource != nil && p.NewSource.Capture != nil:
		return
	default:
		change.rule = changeLimitLowered
	}
	*l = append(*l, change)
}

const defaultLimitsText = "the defaults"

func limitsText(set changelimit.Set) string {
	var texts []string
	for _, limits := range set {
		text := limits.Format(changelimit.YAML)
		if text == "{}" {
			text = defaultLimitsText
		}
		texts = append(texts, text)
	}
	return cmp.Or(strings.Join(slices.Compact(texts), " and "), "none")
}

// limitsNewColumn reports whether the layer gives a column its own limit that had none, which only the data can confirm.
func (p DataPair) limitsNewColumn() bool {
	if p.After.ChangeLimits == nil {
		return false
	}
	before := cmp.Or(p.Before.ChangeLimits, &changelimit.Limits{})
	return slices.ContainsFunc(p.After.ChangeLimits.ColumnNames(), func(name string) bool { return before.Columns[name] == "" })
}
