package pauses

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestRunningProcessHasNoPauses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var m Monitor
		start := time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if err := m.Run(ctx); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute) // a stopped monitor is not overdue
		if paused := m.Since(start); paused != 0 {
			t.Errorf("paused for %v", paused)
		}
	})
}

func TestOverdueTimerCountsOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var m Monitor
		start := time.Now()
		m.expect(start.Add(time.Second))
		time.Sleep(4 * time.Second)
		if paused := m.Since(start); paused != 3*time.Second {
			t.Errorf("before the timer has run: paused for %v, want 3s", paused)
		}
		m.expect(start.Add(5 * time.Second))
		time.Sleep(2 * time.Second)
		for after, want := range map[time.Duration]time.Duration{0: 4, 2: 3, 4: 1, 6: 0} {
			if paused := m.Since(start.Add(after * time.Second)); paused != want*time.Second {
				t.Errorf("since second %d: paused for %v, want %d s", after, paused, want)
			}
		}
		if longest := m.Longest(); longest != 3*time.Second {
			t.Errorf("the longest pause is %v, want 3s", longest)
		}
	})
}
