package view

import (
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// GateTest is the status of a test for the changes of a deployment.
type GateTest struct {
	Name string `json:"name"`
	// State is passed, waiting, failed or missing.
	State        string       `json:"state"`
	Layers       []string     `json:"layers"`
	WaitingSince *Time        `json:"waitingSince"`
	TimeoutAt    *Time        `json:"timeoutAt"`
	Results      []TestResult `json:"results"`
	Message      string       `json:"message"`
}

func newGateTests(messages []*pb.GateTest) (tests []GateTest) {
	for _, m := range messages {
		tests = append(tests, GateTest{
			Name: m.GetName(), State: m.GetState(), Layers: texts(m.GetLayers()), Message: m.GetMessage(),
			WaitingSince: moment(m.GetWaitingSince()), TimeoutAt: moment(m.GetTimeoutAt()), Results: each(m.GetResults(), NewTestResult),
		})
	}
	return tests
}

// AwaitedTests returns the tests that should be running for a deployment.
func (d Deployment) AwaitedTests() (tests []GateTest) {
	if d.Gate == nil {
		return nil
	}
	for _, test := range d.Gate.Tests {
		if test.TimeoutAt != nil {
			tests = append(tests, test)
		}
	}
	return tests
}

// TestResult is one report of a test.
type TestResult struct {
	Test         string `json:"test"`
	DeploymentID string `json:"deploymentId"`
	Passed       bool   `json:"passed"`
	URL          string `json:"url"`
	Actor        string `json:"actor"`
	ReportedAt   *Time  `json:"reportedAt"`
}

// NewTestResult converts a report.
func NewTestResult(m *pb.TestResult) TestResult {
	return TestResult{
		Test: m.GetTest(), DeploymentID: m.GetDeploymentId(), Passed: m.GetPassed(), URL: m.GetUrl(), Actor: m.GetActor(),
		ReportedAt: moment(m.GetReportedAt()),
	}
}

// Outcome returns "passed" or "failed".
func (r TestResult) Outcome() string {
	if r.Passed {
		return "passed"
	}
	return "failed"
}
