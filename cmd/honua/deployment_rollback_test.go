package main

import (
	"bytes"
	"context"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// RollbackDeployment accepts every rollback. Its target repeats what the request expected to be active.
func (f *fakeAPI) RollbackDeployment(_ context.Context, r *pb.RollbackDeploymentRequest) (*pb.RollbackDeploymentResponse, error) {
	return &pb.RollbackDeploymentResponse{OperationId: 7, TargetId: "before(" + r.GetExpectedActiveId() + ")"}, nil
}

type failedRollbacks struct {
	pb.UnimplementedRollbackServiceServer
}

func (failedRollbacks) GetRollback(_ context.Context, r *pb.GetRollbackRequest) (*pb.GetRollbackResponse, error) {
	return &pb.GetRollbackResponse{Outcome: &pb.Outcome{OperationId: r.GetOperationId(), Message: "no such table"}}, nil
}

type forgottenRollbacks struct {
	pb.UnimplementedRollbackServiceServer
}

func (forgottenRollbacks) GetRollback(context.Context, *pb.GetRollbackRequest) (*pb.GetRollbackResponse, error) {
	return nil, refusal(codes.NotFound, "unknown_rollback", "there is no such rollback")
}

func TestRollbackSendsTheDeploymentToUndo(t *testing.T) {
	api := &fakeAPI{plan: &pb.PlanDeploymentResponse{Rollback: true, Replaces: &pb.Activation{DeploymentId: "shown"}}}
	address := api.serve(t)
	for _, test := range []struct {
		interactive bool
		flags, want string
	}{
		{true, "", "before(shown)"},
		{true, "--from named", "before(named)"},
		{true, "--request-id again", "before()"},
		{false, "", "before()"},
		{false, "--from=", "--from is empty"},
		{false, "--from named --dry-run", "serves shown, not named"},
	} {
		var out bytes.Buffer
		s := cli.NewSession(strings.NewReader(""), &out, &out, func(string) string { return "" })
		s.Interactive = test.interactive
		run(t.Context(), s, strings.Fields("deployment rollback -e production --reason r --async --address "+address+" "+test.flags))
		if !strings.Contains(out.String(), test.want) {
			t.Errorf("%+v:\n%s", test, &out)
		}
	}
}

func TestRollbackReportsItsOwnOutcomeAfterALaterOne(t *testing.T) {
	later := []*pb.WatchEnvironmentsResponse{{Index: 9, Environment: &pb.Environment{LastOutcome: &pb.Outcome{OperationId: 9, Ok: true}}}}
	api := &fakeAPI{watched: later, more: func(s *grpc.Server) { pb.RegisterRollbackServiceServer(s, failedRollbacks{}) }}
	got := honua(t, "deployment", "rollback", "-e", "production", "--reason", "r", "--address", api.serve(t))
	if got.code != cli.ExitError || !strings.Contains(got.err, "the rollback failed: no such table") {
		t.Errorf("%+v", got)
	}

	forgotten := &fakeAPI{watched: later, deployments: []*pb.Deployment{{Id: "before()", State: pb.DeploymentState_DEPLOYMENT_STATE_COMPLETED}}}
	forgotten.more = func(s *grpc.Server) { pb.RegisterRollbackServiceServer(s, forgottenRollbacks{}) }
	if got := honua(t, "deployment", "rollback", "-e", "production", "--reason", "r", "--address", forgotten.serve(t)); got.code != cli.ExitDone {
		t.Errorf("the outcome is no longer retained: %+v", got)
	}
}
