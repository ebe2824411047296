package policy

import (
	"slices"
	"time"
)

// Stricter returns the policy after a manual rollback: the stricter value of each field, with the timeouts of the target
// (I24). Where two values cannot be ranked, or would make a window that is invalid or never opens, the current one stays.
// So the result never weakens current, and Weakened(target, result) names what it does not restore.
func Stricter(current, target Policy) Policy {
	result := current
	for _, k := range keys() {
		k.keep(&result, &current, &target)
	}
	return result
}

func stricterWindow(current, target Window) Window {
	return withBlackouts(stricterSchedule(current, target), current, target)
}

// stricterSchedule returns a window with the stricter days, hours and time zone.
func stricterSchedule(current, target Window) Window {
	switch {
	case !current.usesZone():
		return target
	case !target.usesZone() || current.zone().String() != target.zone().String():
		return current
	case target.within(current):
		return target
	case current.within(target):
		return current
	}
	w := current
	if days := commonDays(current, target); len(days) > 0 {
		w.Days = days
	}
	narrowed := w
	narrowed.Start, narrowed.End = commonHours(current, target)
	if narrowed.within(current) { // not if the hours belong to another day now
		return narrowed
	}
	return w
}

// commonDays returns the days of both windows, or none if they have none in common or both open every day.
func commonDays(current, target Window) []time.Weekday {
	if current.everyDay() {
		return target.Days
	}
	return slices.DeleteFunc(slices.Clone(current.Days), func(day time.Weekday) bool { return !target.allows(day) })
}

// commonHours returns the hours of both windows, or the current ones unless those are exactly one span.
func commonHours(current, target Window) (start, end int) {
	current.Days = nil
	target.Days = nil
	open := func(minute int) bool {
		minute %= minutesPerDay
		return current.openAt(time.Monday, minute) && target.openAt(time.Monday, minute)
	}
	spans := 0
	for minute := range minutesPerDay {
		if open(minute) && !open(minute+minutesPerDay-1) {
			start = minute
			spans++
		}
		if open(minute) && !open(minute+1) {
			end = minute + 1
		}
	}
	if spans != 1 {
		return current.Start, current.End
	}
	return start, end
}

// withBlackouts returns a window with the blackouts of two others, or with the current ones if these are too many.
func withBlackouts(w, current, target Window) Window {
	w.Blackouts = slices.Concat(target.Blackouts, slices.DeleteFunc(slices.Clone(current.Blackouts), target.encloses))
	if resolved, err := w.resolved(); err == nil {
		return resolved
	}
	w.Blackouts = current.Blackouts
	return w
}

// stricterGate keeps only the feeds of both gates, also if one side has no gate: see weakensGate.
func stricterGate(current, target Gate) Gate {
	g := current
	if current.Environment == "" || current.Environment == target.Environment {
		g.Environment = target.Environment
		g.HealthyFor = max(current.HealthyFor, target.HealthyFor)
		g.Tests = joinTests(slices.Concat(current.TestNames(), target.TestNames()))
		if target.Tests != "" {
			g.TestTimeout = target.TestTimeout
		}
	}
	g.Feeds = commonFeeds(current.Feeds, target.Feeds)
	return g
}
