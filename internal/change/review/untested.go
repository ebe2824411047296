package review

import (
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
)

// TestState is the status of a test for the changes of a deployment. The API has these strings.
type TestState string

// The states of a test.
const (
	TestPassed  TestState = "passed"
	TestWaiting TestState = "waiting"
	TestMissing TestState = "missing"
	TestFailed  TestState = "failed"
)

// Test is the status of one test that a gate expects.
type Test struct {
	Name string
	// Environment is the one at the gate, against which the test runs.
	Environment string
	State       TestState
	// Layers are the changes that have the State, unless that is TestPassed.
	Layers []string
	// Replaced means that the Layers of a missing test were changed again before it reported.
	Replaced bool
	// Since is the time since which a result is awaited, and Timeout the time at which it is missing. Both are Unix
	// milliseconds, and 0 if no result is awaited, or the environment does not serve the changes yet.
	Since, Timeout int64
	// Results are the reports that count for any of the changes, the newest first.
	Results []*fsm.TestResult
}

// Sentence describes a test that has failed or is missing. It has no time, so that a review changes only with its facts.
func (t Test) Sentence() string {
	layers := planning.ListNames(t.Layers)
	switch {
	case t.State == TestFailed:
		return "the test " + t.Name + " failed in " + t.Environment + ", and has not passed for " + layers
	case t.Replaced:
		return t.Environment + " replaced " + layers + " before the test " + t.Name + " reported"
	default:
		return "the test " + t.Name + " has not reported in time for " + layers + " in " + t.Environment
	}
}

// untested asks about each test that has failed or is missing. The key of a failure differs, so that an approval that was given
// while CI was down does not cover it.
func untested(r *draft) {
	for _, test := range r.Tests {
		switch test.State {
		case TestFailed:
			r.askExplicitly(fsm.ReasonUntested, untestedPrefix+test.Name+failedSuffix, test.Sentence())
		case TestMissing:
			r.askExplicitly(fsm.ReasonUntested, untestedPrefix+test.Name, test.Sentence())
		case TestPassed, TestWaiting:
		}
	}
}

// Awaited returns the tests that keep a gate closed without asking anybody, because their results may still come.
func Awaited(tests []Test) []Test {
	return slices.DeleteFunc(slices.Clone(tests), func(t Test) bool { return t.State != TestWaiting })
}
