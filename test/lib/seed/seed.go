// Package seed gives randomized tests their seeds, and logs the command that repeats each of them.
package seed

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
)

const seedVariable = "HONUA_TEST_SEED"

// Get returns the seed for a test's random choices: HONUA_TEST_SEED, or else 1. It logs the command that repeats the
// test with that seed.
func Get(t testing.TB) uint64 {
	t.Helper()
	seed := fromEnvironment(t)
	logSeededCommand(t, seed)
	return seed
}

func fromEnvironment(t testing.TB) uint64 {
	t.Helper()
	seed, err := strconv.ParseUint(cmp.Or(os.Getenv(seedVariable), "1"), 10, 64)
	if err != nil {
		t.Fatalf("%s: %v", seedVariable, err)
	}
	return seed
}

// logSeededCommand logs the command that repeats the test. The command sets HONUA_TEST_SEED even if the seed is the
// default, because the shell that runs the command may have another value in that variable.
func logSeededCommand(t testing.TB, seed uint64) {
	t.Helper()
	seeded := variables()
	seeded[seedVariable] = strconv.FormatUint(seed, 10)
	logCommand(t, seeded, nil)
}

// Count returns how many of a test's seeds run: all of them, or a tenth with -short, which make test passes.
func Count(all int) int {
	if testing.Short() {
		return (all + 9) / 10
	}
	return all
}

// Run runs the given number of subtests, or a tenth of them with -short. Each has its own random generator, and Run
// stops at the first that fails. The logged command repeats all subtests and not just the failed one, because they may
// share state, or the caller may check their combined results.
func Run(t *testing.T, runs int, test func(t *testing.T, random *rand.Rand)) {
	t.Helper()
	seed := Get(t)
	for run := range uint64(Count(runs)) {
		if !t.Run(fmt.Sprint(run), func(t *testing.T) { test(t, rand.New(rand.NewPCG(seed, run))) }) {
			return
		}
	}
}

// Each runs `count` independent subtests with consecutive seeds, starting at HONUA_TEST_SEED. Every subtest is named
// after its seed, and logs the command that repeats only that subtest.
func Each(t *testing.T, count uint64, test func(t *testing.T, seed uint64)) {
	t.Helper()
	first := fromEnvironment(t)
	for i := range count {
		t.Run(fmt.Sprint(first+i), func(t *testing.T) {
			logSeededCommand(t, first)
			test(t, first+i)
		})
	}
}

// Pick returns one of the choices.
func Pick[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }
