package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// At a terminal, approve -e prints a plan, and approves that very plan, if the answer is yes.
func TestApproveAsksAtATerminal(t *testing.T) {
	for answer, want := range map[string][]string{"yes\n": {"second shown"}, "no\n": nil, "": nil} {
		approved := make(chan string, 1)
		f := &fakeAPI{
			deployments: []*pb.Deployment{
				{Id: "first", State: pb.DeploymentState_DEPLOYMENT_STATE_PENDING},
				{Id: "second", State: pb.DeploymentState_DEPLOYMENT_STATE_AWAITING_APPROVAL, PlanId: "earlier"},
			},
			plan: &pb.PlanDeploymentResponse{Deployment: &pb.Deployment{PlanId: "shown"}, Plan: &pb.Plan{Removed: []*pb.PlanChange{{Kind: "Layer", Id: "wells"}}}},
			approve: func(r *pb.ApproveDeploymentRequest) (*pb.ApproveDeploymentResponse, error) {
				approved <- r.GetId() + " " + r.GetExpectedPlanId()
				return &pb.ApproveDeploymentResponse{}, nil
			},
		}
		var out strings.Builder
		s := cli.NewSession(strings.NewReader(answer), &out, &out, func(string) string { return "" })
		s.Interactive = true
		code := run(t.Context(), s, []string{"deployment", "approve", "-e", "production", "--async", "--address", f.serve(t)})
		var got []string
		if len(approved) > 0 {
			got = append(got, wait.Receive(t, approved))
		}
		if !slices.Equal(got, want) || (code == 0) != (want != nil) || !strings.Contains(out.String(), "Layer: wells") {
			t.Errorf("%q: exit code %d, approved %q:\n%s", answer, code, got, out.String())
		}
	}
}
