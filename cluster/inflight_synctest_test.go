package cluster

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestCommitTimesAreCounted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newProposals()
		for _, took := range []time.Duration{time.Second, 2 * time.Millisecond} {
			if err := p.acquire(t.Context()); err != nil {
				t.Fatal(err)
			}
			p.release(time.Now().Add(-took))
		}
		var s Stats
		p.stats(&s)
		if s.Commits != 2 || s.CommitTime != 1002*time.Millisecond || s.LastCommit != 2*time.Millisecond ||
			s.CommitBuckets[time.Millisecond] != 0 || s.CommitBuckets[500*time.Millisecond] != 1 || s.CommitBuckets[5*time.Second] != 2 {
			t.Errorf("%+v", s)
		}
		p.wakeWatchdog()
		if len(p.watchdogWake) != 1 {
			t.Error("the alarm is lost while the watchdog is busy")
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		p.drain(ctx)
		if ctx.Err() != nil {
			t.Error("it waited although nothing is in flight")
		}
	})
}
