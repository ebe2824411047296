package changelimit

import (
	"maps"
	"math"
	"slices"
)

// maxSuggestedColumns is how many columns get a limit of their own. If more change, the suggestion raises changed.
const maxSuggestedColumns = 5

// Suggest returns limits within which a change stays, with some room to spare. A table that shrinks usually grows again, and
// the other way round, so the result also allows the return to the present size. ok is false if l allows the change.
func (l Limits) Suggest(c Counts) (suggested Limits, ok bool) {
	exceeded := Set{l}.Exceeded(c)
	if len(exceeded) == 0 {
		return l, false
	}
	changes := []Counts{c}
	if slices.ContainsFunc(exceeded, Usage.resizes) {
		changes = append(changes, c.reversed())
	}
	suggested = l
	suggested.Columns = map[string]Limit{}
	maps.Copy(suggested.Columns, l.Columns)
	// A stated limit can count more than its default did, such as later dates, so one round may not be enough.
	for len(exceeded) > 0 {
		suggested.allow(exceeded)
		exceeded = nil
		for _, change := range changes {
			exceeded = append(exceeded, Set{suggested}.Exceeded(change)...)
		}
	}
	return suggested, true
}

// allow raises the limits that are exceeded.
func (l *Limits) allow(exceeded []Usage) {
	unnamed := 0
	for _, u := range exceeded {
		if u.Measure == Changed && l.Columns[u.Column] == "" {
			unnamed++
		}
	}
	for _, u := range exceeded {
		switch {
		case u.Measure == Removed || u.Measure == NetLoss:
			l.Removed = u.raise(l.Removed)
		case u.Measure == Added:
			l.Added = u.raise(l.Added)
		case u.Measure == Moved:
			l.Moved = u.raise(l.Moved)
		case unnamed > maxSuggestedColumns && l.Columns[u.Column] == "":
			l.Changed = u.raise(l.Changed)
		default:
			l.Columns[u.Column] = u.raise(l.Columns[u.Column])
		}
	}
}

func (u Usage) resizes() bool {
	return u.Measure == Removed || u.Measure == NetLoss || u.Measure == Added
}

// raise returns a limit that allows the usage: current if that does, and otherwise one of the same kind.
func (u Usage) raise(current Limit) Limit {
	switch {
	case current != "" && u.Count <= current.allowed(u.Features):
		return current
	case u.Count > 100*u.Features || current.isCount(): // no sensible percentage fits a layer that was almost empty
		return Count(u.Count + (u.Count+9)/10)
	}
	share := roundedPercent(u.Count, u.Features)
	if share >= 100 && u.Measure != Added {
		return Any
	}
	return percent(share)
}

// roundedPercent returns a share with a tenth to spare, rounded up to a multiple of 5 %.
func roundedPercent(count, features int) float64 {
	const step = 5
	return step * math.Ceil(110*float64(count)/float64(features)/step)
}

// LossShare returns the part of its features, from 0 to 1, that a layer loses in a change. suggested is that part with the
// room that Suggest leaves. If the layer grows, both also cover its return to the present size.
func (c Counts) LossShare() (exact, suggested float64) {
	for _, one := range []Counts{c, c.reversed()} {
		lost := max(one.Removed, one.Before-one.After)
		if lost > 0 {
			exact = max(exact, float64(lost)/float64(one.Before))
			suggested = max(suggested, min(1, roundedPercent(lost, one.Before)/100))
		}
	}
	return exact, suggested
}
