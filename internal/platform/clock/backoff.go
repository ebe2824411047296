package clock

import "time"

// Backoff returns the pause after a number of earlier failures: first, doubled for each of them, and at most limit.
// It serves callers that store a count of failures, or add jitter from a source that a simulation replaces. Neither is
// possible with cenkalti/backoff, which plain retry loops use.
func Backoff(first, limit time.Duration, failures int) time.Duration {
	if first > limit>>failures { // also where the product would overflow
		return limit
	}
	return first << failures
}
