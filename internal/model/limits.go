package model

import (
	"cmp"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model/changelimit"
	"github.com/honua-io/honua-gitops/internal/syntax/excerpt"
	"github.com/honua-io/honua-gitops/internal/syntax/spelling"
)

// DefaultLimits returns the change limits of a captured layer that does not set changeLimits.
func (l *Layer) DefaultLimits() changelimit.Limits {
	expected := l.ExpectedChanges()
	return changelimit.Limits{Dialect: changelimit.NewestRules, Expects: changelimit.Expectations{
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
	case l.ImpliedLimits:
		return changelimit.Set{l.DefaultLimits()}.With(l.RetainedLimits...)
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
	known := append(PropertyNames(published), cmp.Or(l.IDColumn, idColumn, changelimit.DefaultIDName))
	for _, name := range l.ChangeLimits.ColumnNames() {
		if !slices.Contains(known, name) {
			messages = append(messages, UnknownLimitColumn(name, known))
		}
	}
	return messages
}

// UnknownLimitColumn returns the error message for a change limit on a column that the layer does not publish. `name`
// is that column, and `known` lists the published columns. If one of them has a similar name, the message suggests it.
func UnknownLimitColumn(name string, known []string) string {
	return "the layer publishes no column " + excerpt.Quote(name) + spelling.Suggest(name, known)
}

// LimitEntries returns the model's own change limits, as an activation records them. m may be nil.
func (m *Model) LimitEntries() (entries []string) {
	for layer := range OrEmpty(m).Layers() {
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
	return m.MapLayers(func(layer *Layer) {
		isOwn := func(limits changelimit.Limits) bool {
			return layer.ChangeLimits != nil && layer.ChangeLimits.Equal(limits)
		}
		if retained := slices.DeleteFunc(slices.Clone(recorded[strings.ToLower(layer.ID)]), isOwn); len(retained) > 0 {
			layer.RetainedLimits = retained
		}
	})
}
