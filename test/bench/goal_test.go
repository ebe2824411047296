package main

import (
	"io"
	"strings"
	"testing"
)

func TestRunFailsForRegressionsButNotForAmbitions(t *testing.T) {
	ambition := atMost(1.3).missedBecause("it is hard")
	ofRelease := func(g goal) goal {
		g.ofRelease = true
		return g
	}
	for name, test := range map[string]struct {
		unit         string
		goal         goal
		own, release []float64
		failure      string
	}{
		"no goal":                          {"ms", goal{}, []float64{9}, nil, ""},
		"a goal that is met":               {"times", atMost(2), []float64{1, 2, 9}, nil, ""},
		"a goal that is missed":            {"times", atMost(2), []float64{3}, []float64{4}, "missed"},
		"one value above a maximum":        {"MB", always(2), []float64{1, 2, 9}, nil, "missed"},
		"no values":                        {"times", atMost(2), nil, nil, "missed"},
		"an ambition that is met":          {"times", ambition, []float64{1.2}, nil, ""},
		"a known miss":                     {"times", ambition, []float64{1.7}, []float64{1.5}, ""},
		"a known miss that got worse":      {"times", ambition, []float64{1.9}, []float64{1.5}, "regressed"},
		"a known miss alone":               {"times", ambition, []float64{1.5}, nil, "not compared"},
		"a shorter time":                   {"ms", timeOfRelease(), []float64{50}, []float64{100}, ""},
		"a longer time":                    {"ms", timeOfRelease(), []float64{125}, []float64{100}, "regressed"},
		"a higher rate":                    {"per-s", rateOfRelease(), []float64{125}, []float64{100}, ""},
		"a lower rate":                     {"per-s", rateOfRelease(), []float64{80}, []float64{100}, "regressed"},
		"no worse than a release":          {"times", ofRelease(atMost(1.1)), []float64{1}, nil, ""},
		"faster than a release":            {"times", ofRelease(atMost(0.75)), []float64{0.5}, nil, "must not ask for a gain"},
		"a higher rate than a release":     {"times", ofRelease(atLeast(1.15)), []float64{2}, nil, "must not ask for a gain"},
		"behind a peer with an easier job": {"times", parity(), []float64{2}, nil, ""},
		"a fixed time":                     {"ms", atMost(100), []float64{1}, nil, "must be a ratio"},
		"a promised time":                  {"ms", atMost(100).asPromised(), []float64{1}, nil, ""},
	} {
		t.Run(name, func(t *testing.T) {
			r, err := newReport(t.Context(), t.TempDir(), io.Discard)
			if err != nil {
				t.Fatal(err)
			}
			var own, release results
			own.add("figure", test.unit, test.goal, test.own...)
			release.add("figure", test.unit, test.goal, test.release...)
			r.record(own, release)
			err = r.close()
			if (err != nil) != (test.failure != "") || (err != nil && !strings.Contains(err.Error(), test.failure)) {
				t.Errorf("the run ends with %v, want %q", err, test.failure)
			}
		})
	}
}

func TestWorstRatiosAreRankedByTheirLimits(t *testing.T) {
	var out strings.Builder
	r, err := newReport(t.Context(), t.TempDir(), &out)
	if err != nil {
		t.Fatal(err)
	}
	var own results
	for range 10 {
		own.add("harmless", "times", atMost(12), 6)
	}
	own.add("growth", "times", atMost(12), 11)
	own.add("rate", "times", atLeast(2), 2.1)
	own.add("peer", "times", parity(), 3)
	own.add("duration", "ms", goal{}, 1000)
	r.record(own, results{})
	if err := r.close(); err != nil {
		t.Fatal(err)
	}
	_, worst, _ := strings.Cut(out.String(), "worst ratios")
	var names []string
	for line := range strings.Lines(worst) {
		names = append(names, strings.Fields(line)[0])
	}
	want := "peer rate growth" + strings.Repeat(" harmless", 7)
	if got := strings.Join(names[1:], " "); got != want {
		t.Errorf("the worst ratios are %s, want %s", got, want)
	}
}
