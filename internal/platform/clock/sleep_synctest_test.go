package clock

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestSleepEndsWithItsDurationOrItsContext(t *testing.T) {
	for name, test := range map[string]struct {
		duration, timeout, slept time.Duration
		completed                bool
	}{
		"the duration passes":       {time.Second, time.Minute, time.Second, true},
		"the context expires":       {time.Minute, time.Second, time.Second, false},
		"the context expired first": {0, 0, 0, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), test.timeout)
				defer cancel()
				start := time.Now()
				completed := Sleep(ctx, test.duration)
				if slept := time.Since(start); completed != test.completed || slept != test.slept {
					t.Errorf("Sleep returned %t after %s, want %t after %s", completed, slept, test.completed, test.slept)
				}
			})
		})
	}
}
