package fsm

import (
	"cmp"
	"slices"

	"github.com/honua-io/honua-gitops/fsm/format"
)

// All returns the pause of each person, in the order in which they began. p may be nil.
func (p *Pause) All() []Pause {
	var all []Pause
	for _, own := range p.list() {
		all = append(all, Pause{Reason: own.Reason, Actor: own.Actor, Since: own.Since, Until: own.Until})
	}
	return all
}

// list returns a copy of each person's pause. p may be nil.
func (p *Pause) list() []ownPause {
	switch {
	case p == nil:
		return nil
	case p.all != nil:
		return slices.Clone(p.all.Pauses)
	}
	return []ownPause{{Reason: p.Reason, Actor: p.Actor, Since: p.Since, Until: p.Until}}
}

// pauseScope has the pauses of one environment, or those of all environments.
type pauseScope struct {
	inEffect **Pause
	ended    **endedPauses
}

func (e *Environment) pauses() pauseScope { return pauseScope{&e.Pause, &e.endedPauses} }
func (m *Meta) pauses() pauseScope        { return pauseScope{&m.Freeze, &m.endedFreezes} }

// addPause adds the caller's pause. A person replaces only their own, so that a job's short pause cannot end an admin's.
func (c *change) addPause(scope pauseScope, added ownPause) {
	if before := *scope.inEffect; before == nil || before.Reason == StartPausedReason || c.meta.Format < format.PersonalPauses {
		*scope.inEffect = longestPause([]ownPause{added})
		return
	}
	c.endPauses(scope, func(p ownPause) bool { return c.hasExpired(p) && !c.isOwn(p) })
	pauses := (*scope.inEffect).list()
	if own := slices.IndexFunc(pauses, c.isOwn); own >= 0 {
		pauses[own] = added
	} else {
		pauses = append(pauses, added)
	}
	*scope.inEffect = longestPause(pauses)
}

// resumePauses ends the caller's pause and one that nobody owns, or all of them with force. It returns their owners.
func (c *change) resumePauses(scope pauseScope, force bool) (owners []string) {
	if c.meta.Format < format.OwnResumes {
		c.resumePausesBeforeFormat12(scope)
		return nil
	}
	c.endPauses(scope, c.hasExpired)
	if c.meta.Format < format.PersonalResumes {
		return c.resumePausesInFormat12(scope, force)
	}
	return c.endPauses(scope, func(p ownPause) bool { return force || c.isOwn(p) || p.hasNoOwner() })
}

// endPauses ends the selected pauses, and returns their owners.
func (c *change) endPauses(scope pauseScope, selected func(ownPause) bool) (owners []string) {
	var remaining []ownPause
	for _, p := range (*scope.inEffect).list() {
		if !selected(p) {
			remaining = append(remaining, p)
			continue
		}
		owners = append(owners, p.Actor)
		c.rememberPause(scope, endedPause{Actor: p.Actor, At: min(c.now(), cmp.Or(p.Until, c.now()))})
	}
	*scope.inEffect = longestPause(remaining)
	return owners
}

// keepPauses adds the pauses that a cluster had before a restore to those of the backup. Of one person's two pauses, the
// longer one stays.
func (c *change) keepPauses(restored, before pauseScope) {
	pauses := slices.DeleteFunc((*before.inEffect).list(), func(p ownPause) bool { return p.Reason == StartPausedReason })
	for _, saved := range (*restored.inEffect).list() {
		i := slices.IndexFunc(pauses, func(p ownPause) bool { return c.text().equalFold(p.Actor, saved.Actor) })
		switch {
		case saved.Reason == StartPausedReason && len(pauses) > 0: // a person's pause replaces it
		case i < 0:
			pauses = append(pauses, saved)
		case saved.outlasts(pauses[i]):
			pauses[i] = saved
		}
	}
	*restored.inEffect = longestPause(pauses)
	for _, ended := range c.recent(*before.ended) {
		c.rememberPause(restored, ended)
	}
}

func (c *change) isCaller(actor string) bool { return c.text().equalFold(actor, c.actor()) }
func (c *change) isOwn(p ownPause) bool      { return c.isCaller(p.Actor) }
func (c *change) hasExpired(p ownPause) bool { return p.Until != 0 && p.Until <= c.now() }

func (p ownPause) hasNoOwner() bool {
	return p.Reason == StartPausedReason || p.Actor == LostDecisionActor || p.Actor == RestoreActor
}

func (p ownPause) outlasts(other ownPause) bool {
	return other.Until != 0 && (p.Until == 0 || p.Until > other.Until)
}

// longestPause returns the pause that is in effect, which remembers the others, or nil if there is none.
func longestPause(pauses []ownPause) *Pause {
	if len(pauses) == 0 {
		return nil
	}
	longest := pauses[0]
	for _, p := range pauses {
		if p.outlasts(longest) {
			longest = p
		}
	}
	inEffect := &Pause{Reason: longest.Reason, Actor: longest.Actor, Since: longest.Since, Until: longest.Until}
	if len(pauses) > 1 {
		inEffect.all = &pauseList{pauses}
	}
	return inEffect
}
