package changelimit

import (
	"maps"
	"slices"
)

// Change is one of a layer's recent loads.
type Change struct {
	Counts

	// Published is false for a load that awaits its review. Only the newest one may.
	Published bool
	// NeedsRemoved means that the policy's default rule holds it, which a stated removed replaces.
	NeedsRemoved bool
	// NeedsBounds means that it has a sign which says that most features move or are replaced.
	NeedsBounds bool
}

// Suggest returns limits that fit some loads, the newest first. It never lets one load remove or move all features, except
// within bounds, and it suggests those only if withBounds is set. The result is l if that needs no change.
//
// A load that awaits its review may be damaged. So it widens no bounds, and is left out if no safe limits let it pass.
func (l Limits) Suggest(changes []Change, withBounds bool) Limits {
	if !slices.ContainsFunc(changes, func(c Change) bool { return !l.Passes(c) }) {
		return l
	}
	published := changes
	if !changes[0].Published {
		published = changes[1:]
	}
	if bounds := l.boundsFor(changes); bounds != nil && withBounds {
		fitting := published
		if bounds.admits(changes[0].To) {
			fitting = changes
		}
		if l.Bounds != nil || l.comeAndGo(fitting) {
			return l.within(bounds).fitted(fitting)
		}
	}
	if changes[0].multiplies() {
		changes = published
	}
	return l.fitted(changes)
}

// Passes reports whether a load needs no approval as far as limits can decide that.
func (l Limits) Passes(c Change) bool {
	set := Set{l}
	return len(set.Exceeded(c.Counts)) == 0 && (!c.NeedsRemoved || set.StatesRemoved()) && (!c.NeedsBounds || set.StatesBounds())
}

// multiplies reports whether a layer grows so much that a limit for that would be none.
func (c Change) multiplies() bool {
	const factor = 5
	return c.After > factor*max(c.Before, mostAllowance)
}

// boundsFor returns the layer's bounds, widened by the published loads if one of the changes exceeds them. The result is nil
// if the layer has none, and no published load has a geometry.
func (l Limits) boundsFor(changes []Change) *Bounds {
	var published []*Load
	for _, c := range changes {
		published = append(published, c.From)
		if c.Published {
			published = append(published, c.To)
		}
	}
	around := boundsAround(slices.DeleteFunc(published, func(load *Load) bool { return load == nil }))
	switch {
	case l.Bounds == nil:
		return around
	case slices.ContainsFunc(changes, func(c Change) bool { return !l.Bounds.admits(c.To) }):
		return l.Bounds.union(around)
	}
	return l.Bounds
}

// comeAndGo reports whether some loads are those of a feed, which limits on the differences between two loads do not fit.
func (l Limits) comeAndGo(changes []Change) bool {
	if l.Removed.allowsAll() { // the advice of 0.8.0 for a feed
		return true
	}
	defaults := Set{{Dialect: l.Dialect}}
	var turnovers, resizings, unfit int
	for i, c := range changes {
		_, fits := l.covering(c)
		if !fits && i == 0 {
			return true
		}
		if !fits {
			unfit++
		}
		if replaced := min(c.Removed, c.Added); replaced > 1 && 10*replaced >= c.Before {
			turnovers++
		}
		if slices.ContainsFunc(defaults.Exceeded(c.Counts), Usage.resizes) {
			resizings++
		}
	}
	// A register has such loads too, but rarely.
	return unfit > 1 || (turnovers > 0 && 2*turnovers >= len(changes)) || (resizings > 1 && 3*resizings >= len(changes))
}

// within returns the limits with other bounds. A layer's first bounds take the place of its limits on whole features.
func (l Limits) within(bounds *Bounds) Limits {
	if l.Bounds == nil {
		l.Removed = ""
		l.Added = ""
		l.Moved = ""
	}
	l.Bounds = bounds
	return l
}

// fitted raises the limits until all changes pass that safe limits can let pass.
func (l Limits) fitted(changes []Change) Limits {
	if l.Removed.allowsAll() {
		l.Removed = ""
	}
	if l.Added.isPercent() && l.Added.number() > 100 {
		l.Added = ""
	}
	// A limit that one load needs can count more of another one, or replace a percentage by a count.
	const rounds = 3
	for range rounds {
		for _, c := range changes {
			raised, fits := l.covering(c)
			if !fits {
				continue
			}
			resized := slices.ContainsFunc(Set{l}.Exceeded(c.Counts), Usage.resizes)
			l = raised
			// A table that shrinks usually grows again, and the other way round.
			if back, fits := l.covering(Change{Counts: c.reversed()}); resized && fits {
				l = back
			}
		}
	}
	return l
}

// covering returns limits within which one change stays, with some room to spare. It leaves the bounds as they are. fits is
// false if the result would let a load remove or move all features, anywhere.
func (l Limits) covering(c Change) (raised Limits, fits bool) {
	raised = l
	raised.Columns = map[string]Limit{}
	maps.Copy(raised.Columns, l.Columns)
	c.To = nil // so the bounds are not asked
	if c.NeedsRemoved && !(Set{l}).StatesRemoved() {
		raised.Removed = "0%" // which the load exceeds
	}
	// A stated limit can count more than its default did, such as later dates, so one round may not be enough.
	for exceeded := (Set{raised}).Exceeded(c.Counts); len(exceeded) > 0; exceeded = (Set{raised}).Exceeded(c.Counts) {
		raised.allow(exceeded, c.Counts)
	}
	removesAll := raised.Removed == Any && l.Removed != Any
	movesAll := raised.Moved == Any && l.Moved != Any
	if l.Bounds == nil {
		return raised, !removesAll && !movesAll && !c.NeedsBounds
	}
	// Beside bounds, a limit that is not stated allows everything.
	if removesAll {
		raised.Removed = ""
	}
	if movesAll {
		raised.Moved = ""
	}
	return raised, true
}
