package fsm

import (
	"slices"
)

// resumePausesBeforeFormat12 decides by the order in which people paused.
func (c *change) resumePausesBeforeFormat12(scope pauseScope) {
	c.endPauses(scope, func(p ownPause) bool { return c.hasExpired(p) && !c.isOwn(p) })
	pauses := (*scope.inEffect).list()
	own := slices.IndexFunc(pauses, c.isOwn)
	switch {
	case own < 0:
		pauses = nil
	case own > 0:
		pauses = slices.Delete(pauses, own, own+1)
	default:
		pauses = slices.DeleteFunc(pauses[1:], pauses[0].outlasts)
	}
	*scope.inEffect = longestPause(pauses)
}
