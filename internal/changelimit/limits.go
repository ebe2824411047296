package changelimit

import (
	"cmp"
	"maps"
	"slices"
)

// The default limits.
const (
	defaultRemoved Limit = "5%"
	defaultOther   Limit = "20%"
)

// Limits are the change limits of one version of a layer. The zero value has the defaults. The replicated state stores
// Limits as JSON, so the names of the fields never change.
type Limits struct {
	// These are empty unless the layer states them.
	Removed Limit `json:"removed,omitempty"`
	Added   Limit `json:"added,omitempty"`
	Moved   Limit `json:"moved,omitempty"`
	Changed Limit `json:"changed,omitempty"`
	// Columns replace Changed for single columns.
	Columns map[string]Limit `json:"columns,omitempty"`

	Expects Expectations `json:"expects,omitzero"`
}

// Expectations are the entries of expectedChanges that affect limits. They lift defaults, and never a stated limit.
type Expectations struct {
	CountDropped bool `json:"countDropped,omitempty"`
	Duplicates   bool `json:"duplicates,omitempty"`
	MostMoved    bool `json:"mostMoved,omitempty"`
	MostReplaced bool `json:"mostReplaced,omitempty"`
	NotCompared  bool `json:"notCompared,omitempty"`
}

// Measure is something that a limit counts. Its text is the key in the configuration, if it has one.
type Measure string

// The measures.
const (
	Removed Measure = "removed"
	Added   Measure = "added"
	Moved   Measure = "moved"
	Changed Measure = "changed"
	// NetLoss is how much a layer shrinks. It matters if most-replaced has lifted the default of Removed.
	NetLoss Measure = "net loss"
)

// Of returns the limit that applies to a measure.
func (l Limits) Of(measure Measure) Limit {
	or := func(stated, fallback Limit, lifted bool) Limit {
		if lifted {
			fallback = Any
		}
		return cmp.Or(stated, fallback)
	}
	expects := l.Expects
	switch measure {
	case Removed:
		return or(l.Removed, defaultRemoved, expects.CountDropped || expects.MostReplaced)
	case NetLoss:
		return or(l.Removed, defaultRemoved, expects.CountDropped)
	case Added:
		return or(l.Added, defaultOther, expects.Duplicates || expects.MostReplaced)
	case Moved:
		return or(l.Moved, defaultOther, expects.MostMoved || expects.MostReplaced)
	default:
		return or(l.Changed, defaultOther, expects.MostReplaced)
	}
}

func (l Limits) ofColumn(name string) Limit { return cmp.Or(l.Columns[name], l.Of(Changed)) }

// ColumnNames returns the columns that have their own limit, sorted.
func (l Limits) ColumnNames() []string { return slices.Sorted(maps.Keys(l.Columns)) }

// ForFeed returns the limits of a layer that a gate lists as a feed.
func (l Limits) ForFeed() Limits {
	l.Expects.CountDropped = true
	l.Expects.MostMoved = true
	return l
}

// Equal reports whether two values state and expect the same.
func (l Limits) Equal(other Limits) bool {
	return l.Removed == other.Removed && l.Added == other.Added && l.Moved == other.Moved && l.Changed == other.Changed &&
		l.Expects == other.Expects && maps.Equal(l.Columns, other.Columns)
}

// Raises says in words what next allows that l does not. It is empty if next is at least as strict.
func (l Limits) Raises(next Limits) (raised []string) {
	note := func(name string, was, is Limit) {
		raised = append(raised, name+" from "+was.String()+" to "+is.String())
	}
	for _, measure := range []Measure{Removed, Added, Moved, Changed} {
		if next.Of(measure).above(l.Of(measure)) {
			note(string(measure), l.Of(measure), next.Of(measure))
		}
	}
	if l.Of(Removed) == Any && next.Of(NetLoss).above(l.Of(NetLoss)) {
		note(string(NetLoss), l.Of(NetLoss), next.Of(NetLoss))
	}
	names := slices.Concat(l.ColumnNames(), next.ColumnNames())
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		was := l.ofColumn(name)
		is := next.ofColumn(name)
		// Without its own limit, a column's later dates and coordinates no longer count.
		countsLess := next.Columns[name] == "" && was != Any
		if is.above(was) || countsLess {
			note("column "+name, was, is)
		}
	}
	if next.Expects.NotCompared && !l.Expects.NotCompared {
		raised = append(raised, "only the totals of a layer that is too large to compare")
	}
	return raised
}
