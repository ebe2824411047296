package fsm

import (
	"slices"

	"github.com/honua-io/honua-gitops/fsm/format"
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

// pauseMemory is how long somebody still counts as the owner of a pause that has ended, in milliseconds. A job that
// outlasts its pause, or resumes twice, must not resume for everybody.
const pauseMemory = 24 * 60 * 60 * 1000

// resumePausesInFormat12 ends everybody's pauses, unless the caller has one, or had one lately.
func (c *change) resumePausesInFormat12(scope pauseScope, force bool) (owners []string) {
	hasPause := slices.ContainsFunc((*scope.inEffect).list(), c.isOwn)
	hadPause := slices.ContainsFunc(c.recent(*scope.ended), func(p endedPause) bool { return c.isCaller(p.Actor) })
	endsAll := force || (!hasPause && !hadPause)
	return c.endPauses(scope, func(p ownPause) bool { return endsAll || c.isOwn(p) })
}

// rememberPause records the end of a pause, in place of an earlier one of the same person.
func (c *change) rememberPause(scope pauseScope, ended endedPause) {
	if c.meta.Format < format.OwnResumes || c.meta.Format >= format.PersonalResumes {
		return
	}
	list := c.recent(*scope.ended)
	if i := slices.IndexFunc(list, func(p endedPause) bool { return c.text().equalFold(p.Actor, ended.Actor) }); i >= 0 {
		list[i].At = max(list[i].At, ended.At)
	} else {
		list = append(list, ended)
	}
	*scope.ended = &endedPauses{list}
}

// recent returns a copy of the pauses that ended within pauseMemory. ended may be nil.
func (c *change) recent(ended *endedPauses) []endedPause {
	if ended == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(ended.Pauses), func(p endedPause) bool { return c.now()-p.At >= pauseMemory })
}
