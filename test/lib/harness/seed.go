package harness

import (
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// Seed returns the seed for a test's random choices, and logs the command that repeats the test.
func Seed(t testing.TB) uint64 {
	t.Helper()
	return seed.Get(t)
}
