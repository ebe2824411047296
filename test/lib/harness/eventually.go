package harness

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

// After each check of a condition, Await pauses for four times as long as the check took, within these bounds. With a
// fixed short pause, an expensive check, such as one that runs the CLI, would take CPU time away from the nodes.
const (
	shortestPause = 25 * time.Millisecond
	longestPause  = 250 * time.Millisecond
)

// Eventually waits until check returns nil, and fails the test with its last error if that takes longer than within.
func Eventually(t testing.TB, within time.Duration, check func() error) {
	t.Helper()
	if err := Await(t.Context(), within, check); err != nil {
		t.Fatal(err)
	}
}

// Await waits until check returns nil, and otherwise returns its last error. It is Eventually for goroutines that
// cannot end the test.
func Await(ctx context.Context, within time.Duration, check func() error) error {
	began := time.Now()
	for {
		checkBegan := time.Now()
		err := check()
		if err == nil {
			return nil
		}
		if time.Since(began) > within {
			return fmt.Errorf("after %s: %w", time.Since(began).Round(time.Millisecond), err)
		}
		pause := min(max(4*time.Since(checkBegan), shortestPause), longestPause)
		if !Pause(ctx, pause) {
			return fmt.Errorf("%w: %w", ctx.Err(), err)
		}
	}
}

// Pause lets time pass where the test needs that, such as between two failures. It returns false if the context ended
// first. To wait for a condition, use Eventually.
func Pause(ctx context.Context, d time.Duration) bool {
	return clock.Sleep(ctx, d)
}
