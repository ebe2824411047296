package fsm

import (
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/format"
)

// addPause returns the pause that is in effect once the caller has paused. A person replaces only their own pause, so that
// a job's short pause cannot end an admin's.
func (c *change) addPause(before, added *Pause) *Pause {
	if before == nil || before.Reason == StartPausedReason || c.meta.Format < format.PersonalPauses {
		return added
	}
	pauses, own := c.unexpiredPauses(before)
	if own < 0 {
		return longestPause(append(pauses, added.own()))
	}
	pauses[own] = added.own()
	return longestPause(pauses)
}

// afterResume returns the pause that remains once the caller has resumed, or nil.
func (c *change) afterResume(before *Pause) *Pause {
	pauses, own := c.unexpiredPauses(before)
	switch {
	case own < 0: // they can only mean other people's pauses
		return nil
	case own > 0: // they paused on top of another's pause
		return longestPause(slices.Delete(pauses, own, own+1))
	default: // the shorter pauses never took effect
		return longestPause(slices.DeleteFunc(pauses[1:], pauses[0].outlasts))
	}
}

// unexpiredPauses returns a copy of each person's pause, and the index of the caller's, or -1.
func (c *change) unexpiredPauses(p *Pause) (pauses []ownPause, own int) {
	pauses = []ownPause{p.own()}
	if p.all != nil {
		pauses = slices.Clone(p.all.Pauses)
	}
	isOwn := func(p ownPause) bool { return strings.EqualFold(p.Actor, c.actor()) }
	// The caller's own stays in the list, or a job that outlasts its pause would resume for everybody.
	pauses = slices.DeleteFunc(pauses, func(p ownPause) bool { return p.Until != 0 && p.Until <= c.now() && !isOwn(p) })
	return pauses, slices.IndexFunc(pauses, isOwn)
}

func (p *Pause) own() ownPause {
	return ownPause{Reason: p.Reason, Actor: p.Actor, Since: p.Since, Until: p.Until}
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
