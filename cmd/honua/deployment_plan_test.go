package main

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestDeploymentPlanTakesAnID(t *testing.T) {
	t.Parallel()
	api := apiWith(awaitingApproval())
	api.environments = nil // an id needs no environment
	address := api.serve(t)
	for line, code := range map[string]int{
		"deployment plan production-2":                   cli.ExitDone,
		"deployment plan --id production-2":              cli.ExitDone,
		"deployment plan production-9":                   cli.ExitError,
		"deployment plan production-2 --id production-2": cli.ExitError,
	} {
		if got := honuaAt(t, address, line); got.code != code || strings.Contains(got.out, "0,0") != (code == cli.ExitDone) {
			t.Errorf("honua %s: %+v", line, got)
		}
	}
}

func TestDeploymentPlanSaysThatNothingWaits(t *testing.T) {
	t.Parallel()
	address := (&fakeAPI{plan: &pb.PlanDeploymentResponse{Plan: &pb.Plan{
		Environment: "production", FromCommit: commitA, ToCommit: commitA, Risk: pb.RiskLevel_RISK_LEVEL_LOW,
	}}}).serve(t)
	const nothing = "No deployment waits in production, which serves def456a.\n"
	for format, want := range map[string]string{"table": nothing, "markdown": nothing, "json": `"risk": "Low"`} {
		got := honuaAt(t, address, "deployment plan -e production --exit-code -o "+format)
		if got.code != cli.ExitDone || !strings.Contains(got.out, want) {
			t.Errorf("%s: %+v", format, got)
		}
	}
}

func TestDeploymentIsFoundByEnvironmentOrCommit(t *testing.T) {
	t.Parallel()
	api := apiWith(awaitingApproval())
	api.deployments = []*pb.Deployment{
		{Id: "production-2", Environment: "production", Commit: "bbbb22", State: pb.DeploymentState_DEPLOYMENT_STATE_AWAITING_APPROVAL},
		{Id: "staging-3", Environment: "staging", Commit: "bbbb22"},
		{Id: "staging-2", Environment: "staging", Commit: "bbbb22"},
		{Id: "production-1", Environment: "production", Commit: "aaaa11"},
		{Id: "staging-1", Environment: "staging", Commit: "aaaa11"},
	}
	address := api.serve(t)
	for name, want := range map[string]string{
		"production": "production-2", "staging": "staging-3", "BBBB": "production-2", "bbbb22 -e staging": "staging-3",
		"aaaa -e production": "production-1",
	} {
		if got := honuaAt(t, address, "deployment show -o json "+name); !strings.Contains(got.out, `"id": "`+want) {
			t.Errorf("show %s: %+v, want %s", name, got, want)
		}
		if got := honuaAt(t, address, "deployment plan "+name); got.code != cli.ExitDone {
			t.Errorf("plan %s: %+v", name, got)
		}
	}
	for name, want := range map[string]string{
		"aaaa": "several deployments", "bbb": "there is no deployment", "staging-1 -e production": "not a deployment of production",
	} {
		if got := honuaAt(t, address, "deployment show "+name); got.code != cli.ExitError || !strings.Contains(got.err, want) {
			t.Errorf("show %s: %+v, want %s", name, got, want)
		}
	}
}
