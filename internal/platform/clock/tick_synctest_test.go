package clock

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestTicksCoincideWheneverTheyStart(t *testing.T) {
	for _, delay := range []time.Duration{0, time.Millisecond, 1999 * time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			midnight := time.Now()
			time.Sleep(delay)
			if !Tick(t.Context(), 2*time.Second) || time.Since(midnight) != 2*time.Second {
				t.Errorf("started after %v, woke after %v", delay, time.Since(midnight))
			}
		})
	}
}
