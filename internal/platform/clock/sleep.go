package clock

import (
	"context"
	"time"
)

// Sleep waits for d, or until ctx is done. It returns false if ctx is done.
func Sleep(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
	case <-timer.C:
	}
	return ctx.Err() == nil
}

// Tick is Sleep for periodic work. It waits for UntilTick(period).
func Tick(ctx context.Context, period time.Duration) bool { return Sleep(ctx, UntilTick(period)) }

// UntilTick returns the time until the next multiple of period. Loops whose periods divide
// each other then run together. Waking up costs an idle node more CPU time than the work of most loops.
func UntilTick(period time.Duration) time.Duration {
	now := time.Now()
	return now.Add(period).Truncate(period).Sub(now)
}
