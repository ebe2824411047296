//go:build bulk

package sim

import (
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// The shrinker leaves out most of the harms that are not needed to cause a
// failure. One failure can need many, so three count together.
func TestShrink(t *testing.T) {
	seed.LogCommand(t)
	library := newLibrary(t)
	for _, fault := range []Fault{SkipSync, ForgeTerm} {
		t.Run(string(fault), func(t *testing.T) {
			t.Parallel()
			var failures, before, after int
			for seed := uint64(1); seed <= plantedSeeds && failures < 3; seed++ {
				config := Config{Seed: seed, Fault: fault, recorded: true}
				failed := Run(t.Context(), library, config)
				if failed.Violation == nil {
					continue
				}
				small := Shrink(t.Context(), library, failed, config)
				if small.Violation == nil || small.Violation.Promise != failed.Violation.Promise {
					t.Fatalf("the shrunk run breaks %v, the run %v", small.Violation, failed.Violation)
				}
				failures++
				before += len(failed.harms)
				after += len(small.harms)
				if len(small.Trace) == 0 {
					t.Error("the shrunk run has no trace")
				}
				t.Logf("seed %d: %d harms in %d steps became %d in %d: %s", seed, len(failed.harms), failed.Steps, len(small.harms), small.Steps, told(small.harms))
			}
			if failures == 0 || after > before/2 {
				t.Errorf("of %d harms in %d failures, %d are left", before, failures, after)
			}
		})
	}
}
