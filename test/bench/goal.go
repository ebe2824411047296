package main

import "fmt"

// maxRegression is how much worse than the last release a figure may be, if the two are measured one after the other.
const maxRegression = 1.2

// The verdicts on a figure. A figure without a goal has none.
const (
	met = "met"
	// knownMiss is a missed ambition, which is within maxRegression of the last release.
	knownMiss = "known miss"
	// The other three fail the run.
	missed      = "missed"
	regressed   = "regressed"
	notCompared = "not compared"
)

// goal is the limit for a figure. The zero value means that there is none.
//
// Times and rates depend on the machine, so their goals are ratios to a peer or to the last release. The exception is a
// deadline that has to hold on any machine.
type goal struct {
	limit float64
	// atLeast means that larger values are better, and that limit is the smallest acceptable one.
	atLeast bool
	// worst means that every value must meet the limit, and not only the median.
	worst bool
	// relative means that the limit is the last release's figure.
	relative bool
	// promised allows a fixed limit for a time.
	promised bool
	// gap explains why the goal is known to be missed.
	gap string
}

func atMost(limit float64) goal  { return goal{limit: limit} }
func atLeast(limit float64) goal { return goal{limit: limit, atLeast: true} }
func always(limit float64) goal  { return goal{limit: limit, worst: true} }

// never is the goal for a count that has to be zero. A limit of 0 would be no goal.
func never() goal { return always(0.5) }

// timeOfRelease and rateOfRelease have the measurement repeated with the last release, and compare the medians.
func timeOfRelease() goal { return goal{relative: true} }
func rateOfRelease() goal { return goal{relative: true, atLeast: true} }

// asPromised marks a time limit that has to hold on any machine.
func (g goal) asPromised() goal {
	g.promised = true
	return g
}

// missedBecause turns the goal into an ambition. A figure that misses it is compared with the last release instead.
func (g goal) missedBecause(gap string) goal {
	g.gap = gap
	return g
}

// validate refuses a fixed limit for a figure that depends on the machine's speed.
func (g goal) validate(unit string) error {
	switch unit {
	case "s", "ms", "us", "cpu-ms", "per-s", "MB-per-s":
		if g.limit != 0 && !g.promised {
			return fmt.Errorf("a goal in %s must be a ratio to a peer or to the last release", unit)
		}
	}
	return nil
}

func (g goal) String() string {
	switch {
	case g.relative:
		return "as " + lastRelease
	case g.limit == 0:
		return ""
	case g.atLeast:
		return "≥ " + number(g.limit)
	case g.worst:
		return "max ≤ " + number(g.limit)
	}
	return "≤ " + number(g.limit)
}

// verdict judges a figure. release is the same figure of the last release, or empty if that was not measured.
func (g goal) verdict(own, release summary) string {
	switch {
	case g == goal{}:
		return ""
	case own.N == 0:
		return missed
	case !g.relative && g.isMetBy(own):
		return met
	case !g.relative && g.gap == "":
		return missed
	case release.N == 0:
		return notCompared
	case g.isRegression(own.Median, release.Median):
		return regressed
	case g.relative:
		return met
	}
	return knownMiss
}

func (g goal) isMetBy(s summary) bool {
	switch {
	case g.atLeast:
		return s.Median >= g.limit
	case g.worst:
		return s.Max <= g.limit
	}
	return s.Median <= g.limit
}

func (g goal) isRegression(own, release float64) bool {
	if g.atLeast {
		return own*maxRegression < release
	}
	return own > release*maxRegression
}
