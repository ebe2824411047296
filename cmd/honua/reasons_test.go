package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const riskReason = "- wells: 5 features are at 0,0 (High)"

// apiWith returns an API whose only environment has one deployment, with a risky plan.
func apiWith(d *pb.Deployment) *fakeAPI {
	d.Id = "production-2"
	d.Environment = "production"
	d.Commit = commitB
	d.Risk = pb.RiskLevel_RISK_LEVEL_HIGH
	e := &pb.Environment{Name: "production", DeployedCommit: commitA, LatestCommit: commitB, CurrentDeployment: d}
	if state := d.GetState(); state == pb.DeploymentState_DEPLOYMENT_STATE_AWAITING_APPROVAL || state == pb.DeploymentState_DEPLOYMENT_STATE_PENDING {
		e.Waiting = []*pb.Deployment{d}
	}
	api := sampleAPI()
	api.deployments = []*pb.Deployment{d}
	api.environments = []*pb.Environment{e}
	api.watched = []*pb.WatchEnvironmentsResponse{{Index: 43, Environment: e, PollGeneration: 2}}
	api.plan = &pb.PlanDeploymentResponse{Deployment: d, Plan: &pb.Plan{Risk: d.GetRisk(), Reasons: []*pb.PlanReason{
		{Risk: d.GetRisk(), Subject: "wells", Message: "5 features are at 0,0"},
	}}}
	api.approve = func(*pb.ApproveDeploymentRequest) (*pb.ApproveDeploymentResponse, error) {
		return &pb.ApproveDeploymentResponse{Deployment: d}, nil
	}
	return api
}

func honuaAt(t *testing.T, address, line string) outcome {
	t.Helper()
	return honua(t, append(strings.Fields(line), "--address", address)...)
}

func awaitingApproval() *pb.Deployment {
	return &pb.Deployment{
		State: pb.DeploymentState_DEPLOYMENT_STATE_AWAITING_APPROVAL, RequiredApprovers: 2, ApprovalReasons: []string{"force_push"},
	}
}

func TestSuggestedApprovalsComeWithTheirReasons(t *testing.T) {
	t.Parallel()
	address := apiWith(awaitingApproval()).serve(t)
	for _, line := range []string{
		"status", "environment sync production", "deployment show production-2", "deployment approve production-2",
		"environment wait --commit abc789b --timeout 1s",
	} {
		got := honuaAt(t, address, line)
		for _, want := range []string{riskReason, "- the branch was rewritten"} {
			if strings.Count(got.out+got.err, want) != 1 {
				t.Errorf("honua %s does not say %q once:\n%s%s", line, want, got.out, got.err)
			}
		}
	}
	if got := honuaAt(t, address, "environment sync production"); strings.Count(got.out, "\n") != 1 {
		t.Errorf("scripts read one line from sync, not %q", got.out)
	}
}

func TestWaitingRollbackComesWithItsReasons(t *testing.T) {
	t.Parallel()
	api := apiWith(&pb.Deployment{State: pb.DeploymentState_DEPLOYMENT_STATE_COMPLETED})
	api.environments[0].Operation = &pb.Operation{DeploymentId: "production-2", AwaitingApproval: true}
	weaker := &pb.PlanReason{Code: "policy-value", Risk: pb.RiskLevel_RISK_LEVEL_CRITICAL, Message: "minimumApprovers: 2 -> 1"}
	api.plan.Plan.Reasons = append(api.plan.Plan.Reasons, weaker)
	got := honuaAt(t, api.serve(t), "environment sync production").err
	if !strings.Contains(got, riskReason) || !strings.Contains(got, "approval for rollbacks") || strings.Contains(got, "minimumApprovers") {
		t.Error(got)
	}
}

func TestLongListOfReasonsIsCut(t *testing.T) {
	t.Parallel()
	api := apiWith(awaitingApproval())
	for i := range 20 {
		reason := &pb.PlanReason{Risk: pb.RiskLevel_RISK_LEVEL_MEDIUM, Message: fmt.Sprintf("layer \x1b[2J%d", i)}
		api.plan.Plan.Reasons = append(api.plan.Plan.Reasons, reason)
	}
	got := honuaAt(t, api.serve(t), "status").out
	if !strings.Contains(got, riskReason) || !strings.Contains(got, "- and 16 more") || strings.Contains(got, "\x1b") {
		t.Errorf("%q", got)
	}
}

func TestRiskyDeploymentWithoutApprovalWarns(t *testing.T) {
	t.Parallel()
	for approvers, warns := range map[uint32]bool{0: true, 1: false} {
		api := apiWith(&pb.Deployment{State: pb.DeploymentState_DEPLOYMENT_STATE_COMPLETED, RequiredApprovers: approvers})
		api.environments[0].DeployedCommit = commitB
		api.environments[0].ActiveDeploymentId = "production-2"
		address := api.serve(t)
		for _, line := range []string{"environment sync production", "environment wait --commit abc789b"} {
			got := honuaAt(t, address, line)
			if got.code != cli.ExitDone || got.out != "production serves abc789b\n" || strings.Contains(got.err, riskReason) != warns {
				t.Errorf("honua %s with %d approvers: %+v", line, approvers, got)
			}
		}
	}
}

func TestDecisionIsNotCalledAFailure(t *testing.T) {
	t.Parallel()
	const failed = pb.DeploymentState_DEPLOYMENT_STATE_FAILED
	for _, reason := range []string{"rejected", "cancelled"} {
		message := reason + " by ada: wrong table"
		api := apiWith(&pb.Deployment{
			State: failed, ReasonCode: reason, ErrorMessage: message, Health: pb.Health_HEALTH_UNHEALTHY,
			StateHistory: []*pb.StateTransition{{To: failed, Message: message}},
		})
		api.environments[0].Holds = []*pb.Hold{{Commit: commitB, Reason: reason}}
		address := api.serve(t)
		for line, code := range map[string]int{
			"status": cli.ExitDone, "deployment list": cli.ExitDone, "deployment history": cli.ExitDone,
			"deployment show production-2": cli.ExitDone, "deployment plan": cli.ExitDone,
			"environment sync production": cli.ExitError, "environment wait --commit abc789b": cli.ExitError,
		} {
			got := honuaAt(t, address, line)
			text := strings.ToLower(got.out + got.err)
			if got.code != code || !strings.Contains(text, reason) || strings.Contains(text, "failed") || strings.Contains(text, "unhealthy") {
				t.Errorf("honua %s: exit code %d\n%s%s", line, got.code, got.out, got.err)
			}
		}
		if got := honuaAt(t, address, "deployment show production-2 -o json"); !strings.Contains(got.out, `"state": "Failed"`) {
			t.Errorf("the state in JSON has changed: %s", got.out)
		}
	}
}

func TestStatusExplainsACorrectionAtAGateOnce(t *testing.T) {
	t.Parallel()
	api := apiWith(awaitingApproval())
	first := &pb.Deployment{
		Id: "production-1", State: pb.DeploymentState_DEPLOYMENT_STATE_PENDING,
		WaitingCode: "gate_closed", WaitingFor: "waits for staging, where wards changed again",
		Gate: &pb.GateStatus{Replaced: []string{"wards"}, TrialEndsAt: at(59), Warnings: []string{"replaced in staging: wards"}},
	}
	api.environments[0].Waiting = []*pb.Deployment{first, api.deployments[0]}
	got := honuaAt(t, api.serve(t), "status").out
	if strings.Count(got, "wards") != 1 || strings.Contains(got, "Stopped") || strings.Contains(got, "! production") {
		t.Error(got)
	}
}
