package clock

import (
	"math"
	"slices"
	"time"
)

// Tolerance is how far a time may be ahead of a node's cluster clock before it counts as wrong. It is well above the
// differences between the cluster clocks of two nodes.
const Tolerance = time.Minute

// InFuture reports whether a time was recorded while a clock was ahead.
func InFuture(at, now time.Time) bool { return at.Sub(now) > Tolerance }

// Age returns the time since an event. The age of one that is dated in the future is unknown, and exceeds every limit.
func Age(at, now time.Time) time.Duration {
	if InFuture(at, now) {
		return math.MaxInt64
	}
	return now.Sub(at)
}

// UntilDue returns the time until periodic work is due again, or 0. Work that was last done in the future is due now.
func UntilDue(last time.Time, interval time.Duration, now time.Time) time.Duration {
	return max(interval-Age(last, now), 0)
}

// Unset reports whether a time is before 2026, as that of a machine which has booted without knowing the time.
func Unset(at time.Time) bool { return at.UTC().Year() < 2026 }

// Median returns the middle one of several clocks' readings, so a minority of wrong clocks cannot choose it. Of two in
// the middle, it returns the one that is closer to hint. Without readings it returns hint.
func Median(readings []time.Time, hint time.Time) time.Time {
	if len(readings) == 0 {
		return hint
	}
	sorted := slices.SortedFunc(slices.Values(readings), time.Time.Compare)
	lower := sorted[(len(sorted)-1)/2]
	upper := sorted[len(sorted)/2]
	if upper.Sub(hint).Abs() < lower.Sub(hint).Abs() {
		return upper
	}
	return lower
}
