//go:build system && slow

package system

import (
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/test/chaos/schedule"
)

// This test injects every kind of fault except those that take minutes. `make test-system` has separate tests for the
// slow kinds.
func TestChaosEverything(t *testing.T) {
	long := []schedule.Kind{schedule.Degrade, schedule.BlockedLog, schedule.ClosedLog, schedule.HungDisk, schedule.NoGit, schedule.Outage}
	kinds := slices.DeleteFunc(schedule.Kinds(), func(k schedule.Kind) bool { return slices.Contains(long, k) })
	chaos(t, "--minutes", "0.6", "--faults", schedule.Join(kinds), "--least", "child=1,throttle=1,lag=1,remove=1")
}
