//go:build !quicktest

package sim

import (
	"slices"
	"testing"
)

// plantedSeeds is the number of seeds within which each planted fault has to be
// found.
const plantedSeeds = 150

// Every fault that can be planted is found, and is reported as a promise that it
// breaks.
func TestPlantedFaults(t *testing.T) {
	library := newLibrary(t)
	breaks := map[Fault][]string{
		ActivateTwice: {"I2"}, SkipIntent: {"I2"}, SkipSync: {"I2"}, SkipVersionSync: {"I6"}, SkipDirectorySync: {"I6"}, SwapStaged: {"I6"}, ServeForeign: {"I6"}, ActOnOld: {"I1", "I2"},
		DropAcknowledged: {"I3"}, ExecuteTwice: {"I3"}, DenyExecuted: {"I3"}, CountTwice: {"I5"}, ForgeTerm: {"I10"}, ReuseIndex: {"I4", "I11"},
		RollBackAnywhere: {"I7"}, LoseEntry: {"I11"}, CopyRecord: {"I12"}, HideRewrite: {"I13"}, ForgeAudit: {"I16"}, MisreadCommit: {"I17"},
		ForgetFinish: {"liveness"}, ForgetFollow: {"liveness"}, ReadAnywhere: {"I8"}, ReadAtOnce: {"I8"}, ShowOlder: {"I9"}, OpenGate: {"gates"},
		SkipDataSync: {"I20"}, KeepPlan: {"I18"}, RollBackPolicy: {"I24"},
		KeepWholePolicy: {"I24"}, SkipFirstPoll: {"I21"}, TrustBackup: {"I21"},
	}
	for _, fault := range Faults() {
		t.Run(string(fault), func(t *testing.T) {
			t.Parallel()
			others := map[string]int{}
			for seed := uint64(1); seed <= plantedSeeds; seed++ {
				r := Run(t.Context(), library, Config{Seed: seed, Fault: fault})
				if r.Violation == nil {
					continue
				}
				if slices.Contains(breaks[fault], r.Violation.Promise) {
					t.Logf("found with seed %d at step %d: %.150v", seed, r.Steps, r.Violation)
					return
				}
				others[r.Violation.Promise]++
			}
			t.Errorf("not found in %d seeds; found as something else: %v", plantedSeeds, others)
		})
	}
}
