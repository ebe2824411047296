package sim

import (
	"slices"
	"testing"
)

// The runs about policies reach each situation that I24 covers.
func TestI24PolicyRunsCoverEverySituation(t *testing.T) {
	t.Parallel()
	library := newLibrary(t)
	missing := []string{
		"retained by a manual rollback", "restored by a manual rollback", "retained by an automatic rollback",
		"retained through a restore", "retained through a revert", "retained with a gate", "combined by a manual rollback",
	}
	for run := uint64(0); run < 400 && len(missing) > 0; run++ {
		r := Run(t.Context(), library, Config{Seed: run*policyRunEvery + 2})
		if r.Violation != nil {
			t.Fatal(r.String())
		}
		missing = slices.DeleteFunc(missing, func(situation string) bool { return r.Counts["policies: "+situation] > 0 })
	}
	if len(missing) > 0 {
		t.Errorf("no run had a policy that was %q", missing)
	}
}
