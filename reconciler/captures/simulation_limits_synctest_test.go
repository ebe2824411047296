package captures_test

import (
	"fmt"
	"math"
	"slices"
)

// allowance returns how many of a layer's features may change.
type allowance func(features int) int

func percent(share int) allowance {
	return func(features int) int { return max(4, features*share/100) }
}
func exactly(count int) allowance { return func(int) int { return count } }

// limitChoice is a value of changeLimits, and what the manual says that it means.
type limitChoice struct {
	text                           string
	removed, added, moved, changed allowance
	// bounded is true if `text` contains simulatedBounds.
	bounded bool
}

// simulatedBounds is the changeLimits.bounds setting of the simulation. The bounding box is tight in the east: any of the
// easternmost test rows leaves the box after two loads have moved that row.
const simulatedBounds = `"bounds": {"min": 60, "max": 115, "bbox": [9, 49, 10.12015, 51]}`

func exceedsBounds(rows []row) bool {
	return len(rows) < 60 || len(rows) > 115 || slices.ContainsFunc(rows, func(r row) bool { return r.id%13 == 12 && r.moves > 1 })
}

func limitChoices() []limitChoice {
	unlimited := exactly(math.MaxInt)
	return []limitChoice{
		{"", percent(5), percent(20), percent(20), percent(20), false},
		{`{"removed": "40%", "added": "any", "moved": "45%", "changed": "any"}`, percent(40), unlimited, percent(45), unlimited, false},
		{`{"removed": "40%", "added": "60%", "columns": {"name": "40%"}}`, percent(40), percent(60), percent(20), percent(40), false},
		{`{"removed": 0, "added": 3, "moved": 1, "changed": "5%"}`, exactly(0), exactly(3), exactly(1), percent(5), false},
		{"{" + simulatedBounds + "}", unlimited, unlimited, unlimited, unlimited, true},
		{"{" + simulatedBounds + `, "moved": "10%"}`, unlimited, unlimited, percent(10), unlimited, true},
	}
}

// limitModel tracks the limits in effect: those of the last deployment, plus those of each version that was rolled back to
// or restored since.
type limitModel struct {
	inEffect, previous []limitChoice
}

// ownLimits returns only the change limits that v.version configures. After a rollback, the limits of the previously
// active version can apply as well, but the result does not include them.
func (v view) ownLimits() *limitModel {
	return &limitModel{inEffect: slices.DeleteFunc(limitChoices(), func(choice limitChoice) bool {
		return v.absent || v.version.capture == notCaptured || choice.text != v.version.limits
	})}
}

func (l *limitModel) follow(c change) {
	own := c.next.ownLimits().inEffect
	switch {
	case c.renames() || c.next.absent: // limits belong to the id of a layer
		*l = limitModel{inEffect: own}
	case c.cause == byCommit:
		*l = limitModel{inEffect: own, previous: l.inEffect}
	case c.cause == byAutomaticRollback:
		l.inEffect = slices.Concat(l.previous, own)
	case c.cause.goesBack():
		l.inEffect = slices.Concat(l.inEffect, own)
	}
}

// exceeded says which limit a change of the visible rows exceeds, or returns "". `old` and `next` have the same filter. The
// bounds apply to `shown`, the rows that readers then get.
func (l *limitModel) exceeded(old, next, shown []row) string {
	var removed, moved, names, areas int
	for _, was := range old {
		at := slices.IndexFunc(next, func(is row) bool { return is.id == was.id })
		if at < 0 {
			removed++
			continue
		}
		if next[at].moves != was.moves {
			moved++
		}
		if next[at].edits != was.edits {
			names++
		}
		if next[at].noArea != was.noArea {
			areas++
		}
	}
	changed := max(names, areas)
	added := len(next) - len(old) + removed
	for _, c := range l.inEffect {
		size := len(old)
		if c.bounded && !slices.Equal(old, next) && exceedsBounds(shown) {
			return fmt.Sprintf("%d rows are outside the bounds of %q", len(shown), c.text)
		}
		if removed > c.removed(size) || added > c.added(size) || moved > c.moved(size) || changed > c.changed(size) {
			return fmt.Sprintf("%d rows: %d removed, %d added, %d moved, %d changed; the limits are %q", size, removed, added, moved, changed, c.text)
		}
	}
	return ""
}
