package applier

import (
	"runtime/debug"
	"testing"
)

// After overlapping restores, the garbage collector has the setting from before the first one.
func TestGarbageCollectionResumesAfterTheLastPause(t *testing.T) {
	const before = 77
	defer debug.SetGCPercent(debug.SetGCPercent(before))
	var p gcPause
	off := func() bool {
		now := debug.SetGCPercent(-1)
		debug.SetGCPercent(now)
		return now == -1
	}
	for step, do := range []func(){p.begin, p.begin, p.end, p.end} {
		do()
		if want := step < 3; off() != want {
			t.Errorf("after step %d collection is off: %t", step, !want)
		}
	}
	if now := debug.SetGCPercent(before); now != before {
		t.Errorf("it is at %d, not %d", now, before)
	}
}
