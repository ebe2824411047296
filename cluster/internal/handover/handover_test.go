package handover

import (
	"testing"
	"time"
)

func TestHoldDownDoublesAndIsForgotten(t *testing.T) {
	var h HoldDown
	now := time.Now()
	yields := func(want time.Duration) {
		t.Helper()
		h.Begin(now)
		h.Begin(now) // a second attempt is no second turn
		if !h.Active(now.Add(want-time.Second)) || h.Active(now.Add(want)) {
			t.Errorf("held down for %s, want %s", h.until.Sub(now), want)
		}
		now = now.Add(want + time.Second)
	}
	for _, seconds := range []time.Duration{30, 60, 120, 240, 480, 960, 1800, 1800} {
		yields(seconds * time.Second)
	}
	now = now.Add(time.Hour)
	yields(30 * time.Second)
}
