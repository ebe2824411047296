package admin

import (
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// atGateAndPaused creates a production deployment, and returns its id. Production's gate blocks the deployment until
// development has served the change. Development is paused indefinitely, and production for an hour.
func atGateAndPaused(t *testing.T) (gated, string) {
	g := gated{admintest.New(t)}
	g.Gate("main", 2*time.Hour)
	id := g.Push("new")
	g.pause(0)
	g.Call(&pb.Payload{Command: &pb.Payload_Pause{Pause: &pb.PauseCommand{
		Environment: "production", Reason: "census", UntilMs: admintest.Epoch.Add(time.Hour).UnixMilli(),
	}}})
	return g, id
}

func TestDeploymentNamesAllThatItWaitsFor(t *testing.T) {
	g, id := atGateAndPaused(t)
	state := g.Store().State()
	m := deploymentMessage(state, state.Deployment(id))
	if m.GetWaitingCode() != "paused" || !strings.Contains(m.GetWaitingFor(), "census; also: waits for development") || m.GetMayBeginAt() != nil {
		t.Errorf("it waits for %s until %v: %s", m.GetWaitingCode(), m.GetMayBeginAt(), m.GetWaitingFor())
	}

	hideGateReason(m, state, func(environment string) bool { return environment == "development" })
	if message := m.GetWaitingFor(); strings.Contains(message, "holidays") || !strings.Contains(message, "census") {
		t.Errorf("without a role in development: %s", message)
	}
}

// A deployment on hold must have no waiting code. The code for a pause would wrongly tell clients that the deployment starts
// automatically when the pause ends.
func TestHoldComesBeforeAPauseAndAGate(t *testing.T) {
	g, id := atGateAndPaused(t)
	state := g.Store().State()
	d := *state.Deployment(id)
	// Cancelling puts the version on hold.
	g.Call(&pb.Payload{Command: &pb.Payload_Cancel{Cancel: &pb.CancelCommand{DeploymentId: id, Reason: "no"}}})
	code, message := WaitsFor(g.Store().State(), &d)
	for _, want := range []string{"--lift-hold", "production is paused", "waits for development"} {
		if code != "" || !strings.Contains(message, want) {
			t.Errorf("it waits for %q: %s; want %q", code, message, want)
		}
	}
}

func TestGateNamesTheInvalidHeadOfItsSource(t *testing.T) {
	n := admintest.New(t)
	head := admintest.Commit("broken")
	failed := n.Lead(&pb.Payload{Command: &pb.Payload_CreateDeployment{CreateDeployment: &pb.CreateDeployment{
		Environment: "development", ExpectedSequence: n.Environment("development").Sequence, IdStem: "development-20260101-000000",
		Commit: head, Branch: "main", Problems: []string{"no title"}, ReasonCode: "invalid",
	}}}).DeploymentID
	state := n.Store().State()
	if d := state.Deployment(failed); d.State != fsm.Failed {
		t.Fatalf("the deployment is %s", d.State)
	}
	env := *state.Environment("development")
	env.LatestCommit = head
	reason, needsAction := blockerOf(state, &env)
	if !needsAction || !strings.Contains(reason, head[:7]+" failed (honua deployment show "+failed) {
		t.Errorf("%q, %t", reason, needsAction)
	}
}
