package harness

import (
	"cmp"
	"os"
	"strconv"
	"testing"
)

// Seed returns the seed for a test's random choices, and logs it: HONUA_TEST_SEED, or else 1.
func Seed(t testing.TB) uint64 {
	t.Helper()
	seed, err := strconv.ParseUint(cmp.Or(os.Getenv("HONUA_TEST_SEED"), "1"), 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("HONUA_TEST_SEED=%d", seed)
	return seed
}
