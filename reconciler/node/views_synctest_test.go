package node

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestStateFileDelaysProgressButNotTheOutcome(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t)
		n := l.open()
		expectDelay := func(when string, want time.Duration) {
			begun := time.Now()
			n.awaitOutcome(t.Context())
			if got := time.Since(begun); got != want {
				t.Errorf("%s: the file waits for %v, want %v", when, got, want)
			}
			n.ShowViews(t.Context(), l.store.State())
		}
		l.begin("points.geojson", "cities")
		expectDelay("staging", viewPause)
		expectDelay("no change", 0)
		l.activate()
		go func() {
			time.Sleep(time.Millisecond)
			l.finish()
		}()
		expectDelay("completed meanwhile", time.Millisecond)
	})
}
