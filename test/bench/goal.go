package main

import (
	"errors"
	"fmt"
)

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
// Times and rates depend on the machine, so their goals are ratios to a peer, or between two sizes. The exception is a
// deadline that has to hold on any machine. A comparison with the last release only guards against a regression: it never
// asks for a gain, which each release would make harder to reach.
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
	// ofRelease means that the figure is a ratio to the last release, measured in turns.
	ofRelease bool
	// ranksOnly means that a miss only ranks the figure among the worst ratios.
	ranksOnly bool
	// gap explains why the goal is known to be missed.
	gap string
}

func atMost(limit float64) goal  { return goal{limit: limit} }
func atLeast(limit float64) goal { return goal{limit: limit, atLeast: true} }
func always(limit float64) goal  { return goal{limit: limit, worst: true} }

// never is the goal for a count that has to be zero. A limit of 0 would be no goal.
func never() goal { return always(0.5) }

// parity is for a ratio to a peer that does an easier job or only a part of it, such as a database without HTTP.
func parity() goal { return goal{limit: 1, ranksOnly: true} }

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

// validate refuses a fixed limit for a figure that depends on the machine's speed, and a goal that tightens with each release.
func (g goal) validate(unit string) error {
	if g.ofRelease && g.limit != 0 && !g.isMetBy(summarise([]float64{1})) {
		return errors.New("a goal must not ask for a gain over the last release")
	}
	switch unit {
	case "s", "ms", "us", "cpu-ms", "per-s", "MB-per-s":
		if g.limit != 0 && !g.promised {
			return fmt.Errorf("a goal in %s must be a ratio", unit)
		}
	}
	return nil
}

func (g goal) String() string {
	switch {
	case g.relative:
		return "as " + lastRelease
	case g.limit == 0 || g.ranksOnly:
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
	case g.ranksOnly || (g.limit == 0 && !g.relative):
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

// excess returns a ratio as a multiple of its limit, so that larger is worse.
func (g goal) excess(ratio float64) float64 {
	if g.atLeast {
		return g.limit / ratio
	}
	return ratio / g.limit
}
