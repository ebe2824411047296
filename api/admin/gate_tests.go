package admin

import (
	"fmt"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/change/review"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// These limit the lists of a GateTest.
const (
	maxTestLayers  = 100
	maxTestResults = 10
)

// gateWait describes what a deployment waits for at its gate: the other environment, and the results of tests. closed is false
// if it waits for neither. A test that has failed or is missing is no wait, but a reason for approval.
func gateWait(state *fsm.State, d *fsm.Deployment) (w wait, closed bool) {
	var waits []wait
	if !state.GateStatus(d, state.Now()).Open {
		waits = append(waits, gateOf(state, d))
	}
	for _, test := range review.Awaited(review.Tests(state, d)) {
		if test.Since > 0 && !d.Overridden { // before that, the other environment has yet to serve the changes
			waits = append(waits, wait{code: waitGate, message: describeTest(test), shareable: true})
		}
	}
	w = joinWaits(waits)
	w.shareable = !slices.ContainsFunc(waits, func(part wait) bool { return !part.shareable })
	return w, len(waits) > 0
}

// describeTest returns the status of a test as one sentence.
func describeTest(test review.Test) string {
	switch {
	case test.State == review.TestPassed:
		return fmt.Sprintf("the test %s has passed in %s", test.Name, test.Environment)
	case test.State != review.TestWaiting:
		return test.Sentence()
	case test.Since == 0:
		return fmt.Sprintf("needs a pass of the test %s, once %s serves its changes", test.Name, test.Environment)
	}
	return fmt.Sprintf("waits for the test %s in %s since %s, for %s",
		test.Name, test.Environment, instant(test.Since), planning.ListNames(test.Layers))
}

func gateTestMessages(state *fsm.State, d *fsm.Deployment) (messages []*pb.GateTest) {
	for _, test := range review.Tests(state, d) {
		m := &pb.GateTest{
			Name: test.Name, State: string(test.State), Layers: test.Layers[:min(len(test.Layers), maxTestLayers)],
			WaitingSince: timestamp(test.Since), Message: describeTest(test),
		}
		if test.State == review.TestWaiting {
			m.TimeoutAt = timestamp(test.Timeout)
		}
		for _, r := range test.Results[:min(len(test.Results), maxTestResults)] {
			m.Results = append(m.Results, testResultMessage(r))
		}
		messages = append(messages, m)
	}
	return messages
}

// testWarnings returns a line for each test that a deployment waits for. Its reasons for approval have the failed and missing ones.
func testWarnings(state *fsm.State, d *fsm.Deployment) (warnings []string) {
	for _, test := range review.Awaited(review.Tests(state, d)) {
		warnings = append(warnings, describeTest(test))
	}
	return warnings
}

func testResultMessage(r *fsm.TestResult) *pb.TestResult {
	return &pb.TestResult{Test: r.Test, DeploymentId: r.DeploymentID, Passed: r.Passed, Url: r.URL, Actor: r.Actor, ReportedAt: timestamp(r.At)}
}

// newestTestResults returns the newest result of each test that a gate expects of an environment.
func newestTestResults(state *fsm.State, environment string) (results []*pb.TestResult) {
	var unseen map[string][]string
	for r := range state.TestResults(environment) {
		if unseen == nil { // not before, because most environments have no results
			unseen = planning.TestFollowers(state, environment)
		}
		if unseen[r.Test] != nil {
			results = append(results, testResultMessage(r))
			delete(unseen, r.Test)
		}
		if len(unseen) == 0 {
			break
		}
	}
	slices.SortFunc(results, func(a, b *pb.TestResult) int { return strings.Compare(a.GetTest(), b.GetTest()) })
	return results
}
