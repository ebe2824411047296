//go:build unix

package clients

import (
	"context"
	"time"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/chaos/history"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// test plays a CI job. Its report may fail, come after newer deployments, or never come.
func (w *worker) test(ctx context.Context) error {
	bounded, cancel := context.WithTimeout(ctx, callWithin)
	defer cancel()
	request := &pb.ReportTestRequest{Environment: history.TestedEnvironment, Test: history.TestName, Actor: w.name, ValidateOnly: true}
	target, _ := w.all.Deployments().ReportTest(bounded, request) // the next job tries again
	tested := target.GetActive()
	harness.Pause(ctx, time.Duration(w.random.IntN(1500))*time.Millisecond)
	if tested == nil || w.random.IntN(6) == 0 {
		return nil
	}
	kind := history.PassTest
	if w.random.IntN(4) == 0 {
		kind = history.FailTest
	}
	call := w.begin(kind, history.TestedEnvironment)
	call.Deployment = tested.GetDeploymentId()
	w.change(ctx, call, func(ctx context.Context) (uint64, error) {
		answer, err := w.all.Deployments().ReportTest(ctx, &pb.ReportTestRequest{
			RequestId: call.RequestID, Environment: call.Environment, Test: history.TestName, Actor: w.name,
			DeploymentId: call.Deployment, ActivationIndex: tested.GetIndex(), Passed: kind == history.PassTest,
		})
		return answer.GetAppliedIndex(), err
	})
	return nil
}
