package leader

import (
	"testing"
	"time"
)

// newRigInBubble also advances the clock of a synctest bubble to the rig's time. The bubble begins in 2000, and a leader
// would take that for the time of machines whose clocks are not set.
func newRigInBubble(t *testing.T) *rig {
	t.Helper()
	time.Sleep(time.Until(time.UnixMilli(start)))
	return newRig(t)
}
