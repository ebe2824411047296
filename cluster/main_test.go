package cluster

import (
	"runtime/debug"
	"testing"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) {
	// Each test makes much garbage in a short time, because whole clusters run only for moments of real time.
	debug.SetGCPercent(400)
	// memberlist's Shutdown does not wait for a probe in progress, which ends with its own timeout.
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction("github.com/hashicorp/memberlist.(*Memberlist).probeNode"))
}
