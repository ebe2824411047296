package changelimit

import (
	"maps"
	"slices"
)

// Change is one recent load (an update of a layer's data), as input to Suggest.
type Change struct {
	Counts

	// Published is false for a load that awaits its review. Only the newest load can be in that state.
	Published bool
	// NeedsRemoved means that the load needs approval under the policy's default rule for loads that remove more than
	// half of the features. To be exempt from that rule, the layer must set Limits.Removed or Limits.Bounds.
	NeedsRemoved bool
	// NeedsBounds means that the load moves or replaces most features (model.SignMostMoved or model.SignMostReplaced).
	// Such a load passes only if the layer has bounds.
	NeedsBounds bool
}

// Suggest returns limits under which the loads in `changes` would need no approval. `changes` must be sorted newest
// first. If all loads pass already, Suggest returns l. It never raises a limit so far that one load could remove or move
// all features. A layer with such loads needs Bounds instead.
//
// The newest load may still await review, and may then be a broken export. Suggest never widens the bounds to fit such a
// load. If it suggests no bounds, it also ignores an unreviewed load that grows the layer more than fivefold.
func (l Limits) Suggest(changes []Change) Limits {
	if !slices.ContainsFunc(changes, func(c Change) bool { return !l.Passes(c) }) {
		return l
	}
	published := changes
	if !changes[0].Published {
		published = changes[1:]
	}
	if bounds := l.boundsFor(changes); bounds != nil {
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

// Passes reports whether the load c stays within l. If c.NeedsRemoved is true, l must also set Removed or Bounds. If
// c.NeedsBounds is true, l must set Bounds. A load that passes may still need approval for other reasons.
func (l Limits) Passes(c Change) bool {
	set := Set{l}
	return len(set.Exceeded(c.Counts)) == 0 && (!c.NeedsRemoved || set.StatesRemoved()) && (!c.NeedsBounds || set.StatesBounds())
}

// multiplies reports whether the load grows the layer more than fivefold. A limit that allowed this would protect nothing.
func (c Change) multiplies() bool {
	const factor = 5
	return c.After > factor*max(c.Before, 1)
}

// boundsFor returns the bounds to suggest. If l has no bounds, boundsFor derives them from the published loads, and
// returns nil if none of those loads has a geometry. If all published loads are within l.Bounds, it returns l.Bounds.
// Otherwise it widens l.Bounds, but only to fit the published loads.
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
	case slices.ContainsFunc(changes, func(c Change) bool { return c.Published && !l.Bounds.admits(c.To) }):
		return l.Bounds.union(around)
	}
	return l.Bounds
}

// comeAndGo reports whether the given changes look like the loads of a feed, whose features are replaced all the time.
// Such a layer needs bounds, because limits on the difference between two loads do not suit it.
func (l Limits) comeAndGo(changes []Change) bool {
	if l.Removed.allowsAll() { // 0.8.0 suggested this limit for feeds
		return true
	}
	defaults := Set{{}}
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
	// Even a layer that is not a feed has an occasional load that replaces many features (a turnover) or changes the
	// layer's size (a resizing). Such loads therefore indicate a feed only if they are frequent.
	return unfit > 1 || (turnovers > 0 && 2*turnovers >= len(changes)) || (resizings > 1 && 3*resizings >= len(changes))
}

// within returns l with its Bounds set to the given bounds. If l had no bounds, it also clears Removed, Added and
// Moved, because the bounds take their place.
func (l Limits) within(bounds *Bounds) Limits {
	if l.Bounds == nil {
		l.Removed = ""
		l.Added = ""
		l.Moved = ""
	}
	l.Bounds = bounds
	return l
}

// fitted returns l with its limits raised so that each of the given changes passes. It skips a change that could pass
// only if one load were allowed to remove or move all features; see the method covering. If no limits suit two changes
// at once, the newer change wins.
func (l Limits) fitted(changes []Change) Limits {
	if l.Removed.allowsAll() {
		l.Removed = ""
	}
	if l.Added.isPercent() && l.Added.number() > 100 {
		l.Added = ""
	}
	// One round is not enough, because raising a limit for one load can make another load fail, in two ways. First, a
	// column's own limit counts routine changes, such as a date that moves forward, which the default limit ignores.
	// Second, a count that replaces a percentage may be too low for an older load, from when the layer was larger.
	const rounds = 3
	for range rounds {
		for i, c := range changes {
			raised, fits := l.covering(c)
			if !fits || l.excludesAny(raised, changes[:i]) {
				continue
			}
			resized := slices.ContainsFunc(Set{l}.Exceeded(c.Counts), Usage.resizes)
			l = raised
			// A table that shrinks usually grows again, and vice versa, so allow the reverse change too.
			back, fits := l.covering(Change{Counts: c.reversed()})
			if resized && fits && !l.excludesAny(back, changes[:i+1]) {
				l = back
			}
		}
	}
	return l
}

// excludesAny reports whether replacing l with `raised` would leave one of the changes without safe limits; see the
// method covering. This can happen when a percentage replaces a count, because for a small layer the percentage may
// allow fewer features than the count did.
func (l Limits) excludesAny(raised Limits, changes []Change) bool {
	return slices.ContainsFunc(changes, func(c Change) bool {
		_, fitsBefore := l.covering(c)
		_, fitsAfter := raised.covering(c)
		return fitsBefore && !fitsAfter
	})
}

// covering returns l with its limits raised so that c passes with some room to spare. It does not change the bounds.
// `fits` is false if the result is unsafe and must not be suggested. That is the case if l has no bounds, and either
// c.NeedsBounds is set or the raised limits would let one load remove or move all features.
func (l Limits) covering(c Change) (raised Limits, fits bool) {
	raised = l
	raised.Columns = map[string]Limit{}
	maps.Copy(raised.Columns, l.Columns)
	c.To = nil // without To, Exceeded does not check the bounds
	if c.NeedsRemoved && !(Set{l}).StatesRemoved() {
		raised.Removed = "0%" // the loop below raises this as far as the load needs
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
	// With bounds, an unset limit already allows everything, so there is no need to write "any".
	if removesAll {
		raised.Removed = ""
	}
	if movesAll {
		raised.Moved = ""
	}
	return raised, true
}
