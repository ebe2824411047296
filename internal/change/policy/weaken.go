package policy

import (
	"cmp"
	"slices"
	"time"
)

// Weakened returns the keys of the controls that next relaxes, or changes in a way that cannot be ranked. Timeouts are not
// controls: they let nothing pass that would otherwise be stopped.
func Weakened(current, next Policy) []string {
	var weakened []string
	for _, k := range keys() {
		if k.weakens(&current, &next) {
			weakened = append(weakened, k.name)
		}
	}
	return weakened
}

// leaves returns the rule of a key that has one strict value: a change from that value to any other weakens it.
func leaves[T comparable](strict T) func(current, next T) bool {
	return func(current, next T) bool { return current == strict && next != strict }
}

func falls[T cmp.Ordered](current, next T) bool { return next < current }

func rises[T cmp.Ordered](current, next T) bool { return next > current }

func opensMoreDays(current, next Window) bool {
	return addsDays(current, next) && !next.within(current)
}

// opensMoreHours also holds if no day or hour is added, but a night now reaches into a closed day.
func opensMoreHours(current, next Window) bool {
	return !next.within(current) && (addsHours(current, next) || !addsDays(current, next))
}

func changesZone(current, next Window) bool {
	return current.usesZone() && current.zone().String() != next.zone().String()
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
	dropsTest := !subset(current.TestNames(), next.TestNames())
	return otherSource || dropsTest || addsFeeds(current.Feeds, next.Feeds) || next.HealthyFor < current.HealthyFor
}

func subset[T comparable](part, whole []T) bool {
	return !slices.ContainsFunc(part, func(v T) bool { return !slices.Contains(whole, v) })
}
