// Package seed gives randomized tests their seeds.
package seed

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
)

// Get returns the seed for a test's random choices, and logs it: HONUA_TEST_SEED, or else 1.
func Get(t testing.TB) uint64 {
	t.Helper()
	seed, err := strconv.ParseUint(cmp.Or(os.Getenv("HONUA_TEST_SEED"), "1"), 10, 64)
	if err != nil {
		t.Fatalf("HONUA_TEST_SEED: %v", err)
	}
	t.Logf("HONUA_TEST_SEED=%d", seed)
	return seed
}

// Count returns how many of a test's seeds run: all of them, or a tenth with -short, which make test passes.
func Count(all int) int {
	if testing.Short() {
		return (all + 9) / 10
	}
	return all
}

// Run runs Count(runs) numbered subtests, each with its own random generator, and stops at the first that fails.
func Run(t *testing.T, runs int, test func(t *testing.T, random *rand.Rand)) {
	t.Helper()
	seed := Get(t)
	for run := range uint64(Count(runs)) {
		if !t.Run(fmt.Sprint(run), func(t *testing.T) { test(t, rand.New(rand.NewPCG(seed, run))) }) {
			return
		}
	}
}

// Pick returns one of the choices.
func Pick[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }
