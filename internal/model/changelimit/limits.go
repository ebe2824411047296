package changelimit

import (
	"cmp"
	"maps"
	"slices"

	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// The default limits.
const (
	defaultRemoved Limit = "5%"
	defaultOther   Limit = "20%"
)

// Limits are the change limits of a layer in one deployed version. The zero value applies the default limits.
// The replicated state stores Limits as JSON, so the names of the fields never change.
type Limits struct {
	// These are empty unless the layer states them.
	Removed Limit `json:"removed,omitempty"`
	Added   Limit `json:"added,omitempty"`
	Moved   Limit `json:"moved,omitempty"`
	Changed Limit `json:"changed,omitempty"`
	// Columns replace Changed for single columns.
	Columns map[string]Limit `json:"columns,omitempty"`
	// Bounds, if set, turn off all default limits. Limits that the layer sets explicitly still apply.
	Bounds *Bounds `json:"bounds,omitempty"`

	Expects Expectations `json:"expects,omitzero"`
	// Dialect is 0 for a version that 0.8.0 deployed, and otherwise NewestRules. Stored digests cover it, and only
	// Set.ReplacesLossRule depends on it.
	Dialect int `json:"dialect,omitempty"`
}

// NewestRules is the value of Limits.Dialect for versions that were deployed from 0.9.0 on.
const NewestRules = dialects.OneLossRule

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
	// These measures belong to Bounds. BelowMin counts how many features a load is short of Min, AboveMax how many it has
	// in excess of Max, and OutsideBox how many lie outside Box.
	BelowMin   Measure = "min"
	AboveMax   Measure = "max"
	OutsideBox Measure = "bbox"
)

// stated returns the limit that the layer's configuration sets explicitly for the given measure, or "".
func (l Limits) stated(measure Measure) Limit {
	switch measure {
	case Removed, NetLoss:
		return l.Removed
	case Added:
		return l.Added
	case Moved:
		return l.Moved
	default:
		return l.Changed
	}
}

// Of returns the limit that applies to a measure.
func (l Limits) Of(measure Measure) Limit {
	switch {
	case l.stated(measure) != "":
		return l.stated(measure)
	case l.Bounds != nil || l.Expects.lift(measure):
		return Any
	case measure == Removed || measure == NetLoss:
		return defaultRemoved
	}
	return defaultOther
}

// lift reports whether the layer's configuration turns off the default limit for the given measure, by listing that
// kind of change under expectedChanges.
func (e Expectations) lift(measure Measure) bool {
	switch measure {
	case Removed:
		return e.CountDropped || e.MostReplaced
	case NetLoss:
		return e.CountDropped
	case Added:
		return e.Duplicates || e.MostReplaced
	case Moved:
		return e.MostMoved || e.MostReplaced
	default:
		return e.MostReplaced
	}
}

func (l Limits) ofColumn(name string) Limit { return cmp.Or(l.Columns[name], l.Of(Changed)) }

// allowanceFor returns how many features may always change under a percentage limit, however low the percentage is.
// `features` is the size of the layer.
func allowanceFor(features int) int {
	return min(max(features/5, leastAllowance), mostAllowance)
}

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
	return l.Format(JSON) == other.Format(JSON) && l.Expects == other.Expects && l.Dialect == other.Dialect
}

// Raises says in words what next allows that l does not. It is empty if next is at least as strict.
func (l Limits) Raises(next Limits) (raised []string) {
	note := func(name string, was, is Limit) {
		raised = append(raised, name+" from "+was.String()+" to "+is.String())
	}
	raised = l.Bounds.raises(next.Bounds)
	for _, measure := range []Measure{Removed, Added, Moved, Changed} {
		liftedByBounds := next.Bounds != nil && l.stated(measure) == "" && next.stated(measure) == "" // as named above
		if next.Of(measure).above(l.Of(measure), leastAllowance) && !liftedByBounds {
			note(string(measure), l.Of(measure), next.Of(measure))
		}
	}
	if l.Of(Removed) == Any && next.Of(NetLoss).above(l.Of(NetLoss), leastAllowance) {
		note(string(NetLoss), l.Of(NetLoss), next.Of(NetLoss))
	}
	names := slices.Concat(l.ColumnNames(), next.ColumnNames())
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		was := l.ofColumn(name)
		is := next.ofColumn(name)
		// Without its own limit, a column's later dates and coordinates no longer count.
		countsLess := next.Columns[name] == "" && was != Any
		if is.above(was, leastAllowance) || countsLess {
			note("column "+name, was, is)
		}
	}
	if next.Expects.NotCompared && !l.Expects.NotCompared {
		raised = append(raised, "only the totals of a layer that is too large to compare")
	}
	return raised
}
