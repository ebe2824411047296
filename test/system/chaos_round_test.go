//go:build system && slow

package system

import (
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/test/chaos/plan"
)

// This test injects every kind of fault except those that take minutes. `make test-system` has separate tests for the
// slow kinds.
func TestChaosEverything(t *testing.T) {
	long := []plan.Kind{plan.Degrade, plan.BlockedLog, plan.ClosedLog, plan.HungDisk, plan.NoGit, plan.Outage}
	kinds := slices.DeleteFunc(plan.Kinds(), func(k plan.Kind) bool { return slices.Contains(long, k) })
	chaos(t, "--minutes", "0.6", "--faults", plan.Join(kinds), "--least", "child=1,throttle=1,lag=1,remove=1")
}
