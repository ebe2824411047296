package client

import (
	"context"
	"errors"
	"fmt"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// ErrNotServed means that a result is reported for a commit that the environment does not serve.
var ErrNotServed = errors.New("is not served")

// TestReport is the result of a test that a gate expects.
type TestReport struct {
	// Environment is the one that was tested, and Test the test's name.
	Environment, Test string
	// Commit is the id of the tested commit, which may be abbreviated.
	Commit string
	// Tested is what was served when the test began. If it is nil, the result counts only for the layers that have stayed
	// unchanged since the environment began to serve the Commit.
	Tested *pb.Activation
	Passed bool
	// URL links to the test's log. It may be empty.
	URL string
	// Actor names a caller without credentials, and RequestID repeats a report whose outcome was unknown. Both may be empty.
	Actor, RequestID string
}

// CheckTest records nothing. It checks that the caller may report a test and that a gate expects it, and says what is served.
func (c *Client) CheckTest(ctx context.Context, report TestReport) (*pb.ReportTestResponse, error) {
	return c.Deployments().ReportTest(ctx, &pb.ReportTestRequest{
		Environment: report.Environment, Test: report.Test, Commit: report.Commit, Url: report.URL, ValidateOnly: true,
	})
}

// ReportTest records the result of a test. It needs the role deployer in the tested environment. The error is an *Error, or
// wraps ErrNotServed.
func (c *Client) ReportTest(ctx context.Context, report TestReport) (*pb.TestResult, error) {
	tested := report.Tested
	if tested == nil {
		target, err := c.CheckTest(ctx, report)
		if err != nil {
			return nil, err
		}
		tested = target.GetFirst()
	}
	if tested == nil {
		return nil, fmt.Errorf("commit %s %w in %s, or is too old to be tested", report.Commit, ErrNotServed, report.Environment)
	}
	response, err := c.Deployments().ReportTest(ctx, &pb.ReportTestRequest{
		RequestId: report.RequestID, Environment: report.Environment, Test: report.Test, Actor: report.Actor,
		DeploymentId: tested.GetDeploymentId(), ActivationIndex: tested.GetIndex(), Passed: report.Passed, Url: report.URL,
	})
	return response.GetResult(), err
}
