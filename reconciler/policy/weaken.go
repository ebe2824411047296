package policy

import (
	"slices"
	"strings"
)

// Weakened returns the keys of the controls that next relaxes, or changes in a way that cannot be ranked. Timeouts are not
// controls: they let nothing pass that would otherwise be stopped.
func Weakened(current, next Policy) []string {
	was, is := current.Window, next.Window
	controls := []struct {
		key    string
		weaker bool
	}{
		{"requiresApproval", current.RequiresApproval && !next.RequiresApproval},
		{"minimumApprovers", next.MinimumApprovers < current.MinimumApprovers},
		{"forbidAuthorApproval", current.ForbidAuthorApproval && !next.ForbidAuthorApproval},
		{"allowedDays", addsDays(was, is)},
		{"allowedHours", addsHours(was, is)},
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

// closes returns the minute at which the window closes, counted from the midnight before it opens.
func (w Window) closes() int {
	switch {
	case w.allDay():
		return minutesPerDay
	case w.Start < w.End:
		return w.End
	}
	return w.End + minutesPerDay
}

func addsDays(current, next Window) bool {
	return !current.everyDay() && (next.everyDay() || !subset(next.Days, current.Days))
}

// addsHours also notices night hours that reach into a day which is closed now.
func addsHours(current, next Window) bool {
	return current.usesZone() && (next.Start < current.Start || next.closes() > current.closes())
}

func dropsBlackout(current, next Window) bool {
	for _, blackout := range current.Blackouts {
		encloses := func(b Blackout) bool { return !b.From.After(blackout.From) && !b.To.Before(blackout.To) }
		if !slices.ContainsFunc(next.Blackouts, encloses) {
			return true
		}
	}
	return false
}

// weakensGate counts new feeds even on a new gate, because feeds are also exempt from some signs of a broken export.
func weakensGate(current, next Gate) bool {
	otherSource := current.Environment != "" && next.Environment != current.Environment
	moreFeeds := !subset(strings.Fields(next.Feeds), strings.Fields(current.Feeds))
	return otherSource || moreFeeds || next.HealthyFor < current.HealthyFor
}

func weakensLossRule(current, next RemovedFeatures) bool {
	if current.IsDefault() && !next.IsDefault() {
		const countDropped = 0.2 // the share of the sign that any other rule replaces
		current.Share = countDropped
	}
	return next.Share > current.Share || next.Risk < current.Risk
}

func subset[T comparable](part, whole []T) bool {
	return !slices.ContainsFunc(part, func(v T) bool { return !slices.Contains(whole, v) })
}
