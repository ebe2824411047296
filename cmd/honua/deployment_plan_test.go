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
