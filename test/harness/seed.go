package harness

import (
	"testing"

	"github.com/honua-io/honua-gitops/test/seed"
)

// Seed returns the seed for a test's random choices, and logs it: HONUA_TEST_SEED, or else 1.
func Seed(t testing.TB) uint64 {
	t.Helper()
	return seed.Get(t)
}
