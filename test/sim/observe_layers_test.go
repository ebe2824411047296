package sim

import (
	"slices"
	"testing"
)

// The runs about gates come to each of their rules, so that the checks of these rules are not idle.
func TestGatesAreExercised(t *testing.T) {
	library := newLibrary(t)
	missing := []string{
		"the time runs on", "replaced, and approved", "feed replaced", "rolled back or refused", "left the branch", "a newer commit counts",
		"not tried", "a minute without a leader",
	}
	for run := uint64(0); run < 300 && len(missing) > 0; run++ {
		r := Run(t.Context(), library, Config{Seed: run*gatedEvery + 1})
		if r.Violation != nil {
			t.Error(r.String())
		}
		missing = slices.DeleteFunc(missing, func(rule string) bool { return r.Counts["gates: "+rule] > 0 })
	}
	if len(missing) > 0 {
		t.Errorf("no run came to %q", missing)
	}
}
