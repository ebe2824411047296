package gitsync

import (
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

// MaxBackoff is the longest pause after errors, before jitter.
const MaxBackoff = 5 * time.Minute

// PollDelay returns the delay before the next poll, after the given number of errors in a row (0 after a success). The
// interval doubles with every error, up to MaxBackoff unless it is longer already. It is then spread by up to a tenth in
// either direction; random is in [0, 1).
func PollDelay(interval time.Duration, errors int, random float64) time.Duration {
	pause := clock.Backoff(interval, max(interval, MaxBackoff), errors)
	spread := float64(pause) / 10
	return pause + time.Duration(spread*(2*random-1))
}
