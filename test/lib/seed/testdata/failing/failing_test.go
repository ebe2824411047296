//go:build failing

// Package failing has tests that always fail. The tests of package seed run such a test, run the command that it logs,
// and expect the same failure message twice. The messages depend on the seed and the flags, so that a wrong command
// gives a different message.
package failing

import (
	"flag"
	"math/rand/v2"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/seed"
)

var label = flag.String("label", "", "a text that the failure quotes")

func TestRun(t *testing.T) {
	t.Run("a (b)", func(t *testing.T) {
		seed.Run(t, 100, func(t *testing.T, random *rand.Rand) {
			t.Errorf("outcome: %d of %d runs, %q", random.Uint64(), seed.Count(100), *label)
		})
	})
}

// This test's name begins with "TestRun", so an unanchored -run pattern for TestRun would select it too.
func TestRunEach(t *testing.T) {
	seed.Each(t, 3, func(t *testing.T, seed uint64) {
		if seed == 43 {
			panic("outcome: seed 43")
		}
	})
}
