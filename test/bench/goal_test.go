package main

import (
	"io"
	"strings"
	"testing"
)

func TestRunFailsForRegressionsButNotForAmbitions(t *testing.T) {
	ambition := atMost(1.3).missedBecause("it is hard")
	for name, test := range map[string]struct {
		unit         string
		goal         goal
		own, release []float64
		failure      string
	}{
		"no goal":                     {"ms", goal{}, []float64{9}, nil, ""},
		"a goal that is met":          {"times", atMost(2), []float64{1, 2, 9}, nil, ""},
		"a goal that is missed":       {"times", atMost(2), []float64{3}, []float64{4}, "missed"},
		"one value above a maximum":   {"MB", always(2), []float64{1, 2, 9}, nil, "missed"},
		"no values":                   {"times", atMost(2), nil, nil, "missed"},
		"an ambition that is met":     {"times", ambition, []float64{1.2}, nil, ""},
		"a known miss":                {"times", ambition, []float64{1.7}, []float64{1.5}, ""},
		"a known miss that got worse": {"times", ambition, []float64{1.9}, []float64{1.5}, "regressed"},
		"a known miss alone":          {"times", ambition, []float64{1.5}, nil, "not compared"},
		"a shorter time":              {"ms", timeOfRelease(), []float64{50}, []float64{100}, ""},
		"a longer time":               {"ms", timeOfRelease(), []float64{125}, []float64{100}, "regressed"},
		"a higher rate":               {"per-s", rateOfRelease(), []float64{125}, []float64{100}, ""},
		"a lower rate":                {"per-s", rateOfRelease(), []float64{80}, []float64{100}, "regressed"},
		"a fixed time":                {"ms", atMost(100), []float64{1}, nil, "must be a ratio"},
		"a promised time":             {"ms", atMost(100).asPromised(), []float64{1}, nil, ""},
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
