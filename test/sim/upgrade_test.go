//go:build honua_next_format

package sim

import (
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// The checks notice when a cluster brings a format into force that one of its
// nodes does not know.
func TestHiddenBuildIsFound(t *testing.T) {
	seed.LogCommand(t)
	library := newLibrary(t)
	for seed := uint64(1); seed <= plantedSeeds; seed++ {
		r := Run(t.Context(), library, Config{Seed: seed, Fault: HideBuild})
		if r.Violation == nil {
			continue
		}
		if r.Violation.Promise != "upgrade" {
			t.Errorf("found as something else: %v", r.Violation)
		}
		t.Logf("found with seed %d at step %d: %v", seed, r.Steps, r.Violation)
		return
	}
	t.Errorf("not found in %d seeds", plantedSeeds)
}
