package server

import (
	"testing"
	"testing/synctest"
	"time"
)

// A starting node answers with the restrictions of the leader if it reaches one in time, and else with its own.
func TestLayersWaitForTheNodeToCatchUp(t *testing.T) {
	for leaderAfter, want := range map[time.Duration]struct {
		waited  time.Duration
		private bool
	}{0: {0, true}, 400 * time.Millisecond: {400 * time.Millisecond, true}, time.Hour: {2 * time.Second, false}} {
		synctest.Test(t, func(t *testing.T) {
			start := time.Now()
			caughtUp := func() bool { return time.Since(start) >= leaderAfter }
			restrictions := afterCatchUp(caughtUp, func(string, string) ([]string, bool) { return nil, caughtUp() })
			for range 2 {
				if _, private := restrictions("production", "digest"); private != want.private || time.Since(start) != want.waited {
					t.Errorf("with a leader after %v: %t after %v", leaderAfter, private, time.Since(start))
				}
			}
		})
	}
}
