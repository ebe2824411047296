package policy

import (
	"slices"
	"strings"
	"time"
)

// Weakened returns the keys of the controls that next relaxes, or changes in a way that cannot be ranked. Timeouts are not
// controls: they let nothing pass that would otherwise be stopped.
func Weakened(current, next Policy) []string {
	was, is := current.Window, next.Window
	widens := !is.within(was)
	controls := []struct {
		key    string
		weaker bool
	}{
		{"requiresApproval", current.RequiresApproval && !next.RequiresApproval},
		{"minimumApprovers", next.MinimumApprovers < current.MinimumApprovers},
		{"forbidAuthorApproval", current.ForbidAuthorApproval && !next.ForbidAuthorApproval},
		{"allowedDays", widens && addsDays(was, is)},
		{"allowedHours", widens && (addsHours(was, is) || !addsDays(was, is))}, // a night can reach into a closed day
		{"timeZone", was.usesZone() && was.zone().String() != is.zone().String()},
		{"autoRollback", current.AutoRollback && !next.AutoRollback},
		{"rollbackRequiresApproval", current.RollbackRequiresApproval && !next.RollbackRequiresApproval},
		{"afterRollback", current.AfterRollback == Approve && next.AfterRollback != Approve},
		{"forcePush", current.ForcePush == Approve && next.ForcePush != Approve},
		{"minimumRiskLevelForApproval", next.MinimumRiskLevelForApproval > current.MinimumRiskLevelForApproval},
		{blackoutsKey, dropsBlackout(was, is)},
		{"after", weakensGate(current.After, next.After)},
		{"removedFeaturesRisk", weakensLossRule(current.RemovedFeaturesRisk, next.RemovedFeaturesRisk)},
	}
	var weakened []string
	for _, control := range controls {
		if control.weaker {
			weakened = append(weakened, control.key)
		}
	}
	return weakened
}

func (w Window) everyDay() bool { return len(w.Days) == 0 || len(w.Days) >= 7 }

func (w Window) usesZone() bool { return !w.everyDay() || !w.allDay() }

func addsDays(current, next Window) bool {
	return !current.everyDay() && (next.everyDay() || !subset(next.Days, current.Days))
}

// addsHours compares the hours alone, as if both windows opened every day.
func addsHours(current, next Window) bool {
	current.Days = nil
	next.Days = nil
	return !next.within(current)
}

// within reports whether another window is open in every minute of the week in which w is. It ignores time zones and
// blackouts.
func (w Window) within(other Window) bool {
	if !other.usesZone() {
		return true
	}
	for day := time.Sunday; day <= time.Saturday; day++ {
		for minute := range minutesPerDay {
			if w.openAt(day, minute) && !other.openAt(day, minute) {
				return false
			}
		}
	}
	return true
}

func dropsBlackout(current, next Window) bool {
	return slices.ContainsFunc(current.Blackouts, func(b Blackout) bool { return !next.encloses(b) })
}

// encloses reports whether one blackout of the window covers the whole of another.
func (w Window) encloses(other Blackout) bool {
	return slices.ContainsFunc(w.Blackouts, func(b Blackout) bool { return !b.From.After(other.From) && !b.To.Before(other.To) })
}

// weakensGate counts new feeds even on a new gate, because feeds are also exempt from some signs of a broken export.
func weakensGate(current, next Gate) bool {
	otherSource := current.Environment != "" && next.Environment != current.Environment
	moreFeeds := !subset(strings.Fields(next.Feeds), strings.Fields(current.Feeds))
	return otherSource || moreFeeds || next.HealthyFor < current.HealthyFor
}

// countDropped is the share of the sign that any rule but the default replaces.
const countDropped = 0.2

func weakensLossRule(current, next RemovedFeatures) bool {
	if current.IsDefault() && !next.IsDefault() {
		current.Share = countDropped
	}
	return next.Share > current.Share || next.Risk < current.Risk
}

func subset[T comparable](part, whole []T) bool {
	return !slices.ContainsFunc(part, func(v T) bool { return !slices.Contains(whole, v) })
}
