package admin

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/health"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// entry returns the entry of the status that has a code, or nil.
func (a *api) entry(t *testing.T, code string) *pb.AttentionEntry {
	t.Helper()
	entries := must(a.clusters.GetStatus(t.Context(), &pb.GetStatusRequest{}))(t).GetAttention().GetEntries()
	if i := slices.IndexFunc(entries, func(e *pb.AttentionEntry) bool { return e.GetCode() == code }); i >= 0 {
		return entries[i]
	}
	return nil
}

func (a *api) startRollback() {
	a.node.Advance(time.Second)
	a.node.Call(&pb.Payload{Command: &pb.Payload_Rollback{Rollback: &pb.RollbackCommand{Environment: "development", Reason: "wrong data"}}})
}

// rejectStaging begins a deployment or continues a rollback, and the only node rejects it.
func (a *api) rejectStaging(id, problem string) {
	name := a.state().Deployment(id).Environment
	a.node.Lead(&pb.Payload{Command: &pb.Payload_BeginStaging{BeginStaging: &pb.BeginStaging{
		Environment: name, ExpectedSequence: a.node.Environment(name).Sequence, DeploymentId: id,
		Participants: []*pb.ParticipantValue{{NodeId: "n1", Incarnation: "i1"}}, Voters: []string{"n1"},
	}}})
	e := a.node.Environment(name)
	a.node.Lead(&pb.Payload{Command: &pb.Payload_RecordStaging{RecordStaging: &pb.RecordStaging{
		Environment: e.Name, ExpectedSequence: e.Sequence, Operation: e.Operation.ID,
		Answers: []*pb.AnswerValue{{NodeId: "n1", Incarnation: "i1", Problems: []string{problem}}},
	}}})
}

func TestFailedRollbackNeedsAttentionUntilSomethingSucceeds(t *testing.T) {
	a := serve(t)
	first := a.node.Deploy("first")
	second := a.node.Deploy("second")
	policy := fsm.PolicyInForce(a.state(), "development")
	policy.RollbackRequiresApproval = true
	a.startRollback()
	a.node.Call(&pb.Payload{Command: &pb.Payload_Cancel{Cancel: &pb.CancelCommand{DeploymentId: second, Reason: "false alarm"}}})
	if got := a.entry(t, health.RollbackFailed.Code); got != nil {
		t.Errorf("a cancelled rollback: %v", got)
	}

	policy.RollbackRequiresApproval = false
	a.startRollback()
	a.rejectStaging(second, "the table is gone")
	got := a.entry(t, health.RollbackFailed.Code)
	if got.GetDeploymentId() != second || !strings.Contains(got.GetMessage(), "the table is gone") || !strings.Contains(got.GetRemedy(), "--to "+first) {
		t.Errorf("a failed rollback: %v", got)
	}

	a.rejectStaging(a.node.Create("development", "third"), "no title")
	if got := a.entry(t, health.RollbackFailed.Code); !strings.Contains(got.GetMessage(), "the table is gone") {
		t.Errorf("after a failed deployment: %v", got)
	}

	a.node.Deploy("fourth")
	if got := a.entry(t, health.RollbackFailed.Code); got != nil {
		t.Errorf("after a completed deployment: %v", got)
	}
	a.rejectStaging(a.node.Create("development", "fifth"), "no title")
	if got := a.entry(t, health.RollbackFailed.Code); got != nil {
		t.Errorf("after a later failure: %v", got)
	}
}

func TestExpiredRollbackRequestNeedsNoAttentionAfterANewOne(t *testing.T) {
	a := serve(t)
	a.node.Deploy("first")
	second := a.node.Deploy("second")
	fsm.PolicyInForce(a.state(), "development").RollbackRequiresApproval = true
	a.startRollback()
	a.node.Advance(48 * time.Hour)
	a.node.Lead(&pb.Payload{Command: &pb.Payload_ExpireApproval{ExpireApproval: &pb.ExpireApproval{
		Environment: "development", ExpectedSequence: a.node.Environment("development").Sequence, DeploymentId: second,
	}}})
	if a.entry(t, health.RollbackFailed.Code) == nil {
		t.Fatal("the expired request is not reported")
	}

	a.startRollback()
	a.node.Call(&pb.Payload{Command: &pb.Payload_Cancel{Cancel: &pb.CancelCommand{DeploymentId: second, Reason: "false alarm"}}})
	if got := a.entry(t, health.RollbackFailed.Code); got != nil {
		t.Errorf("after a cancelled request: %v", got)
	}
}

// After the clock is set back, the activation has a later timestamp than the rollback that failed after it.
func TestFailedRollbackNeedsAttentionAfterTheClockIsSetBack(t *testing.T) {
	a := serve(t)
	a.node.Advance(time.Hour)
	a.node.Deploy("first")
	second := a.node.Deploy("second")
	right := a.state().Now() - time.Hour.Milliseconds()
	a.node.Advance(-time.Hour)
	a.node.Lead(&pb.Payload{Command: &pb.Payload_CorrectTime{CorrectTime: &pb.CorrectTime{TimeMs: right}}})
	a.startRollback()
	a.rejectStaging(second, "the table is gone")
	if got := a.entry(t, health.RollbackFailed.Code); got.GetDeploymentId() != second {
		t.Errorf("a failed rollback: %v", got)
	}
}

// The audit log is searched back to the oldest activation of any environment whose last operation failed. That must not bring
// back a failure that another environment has resolved since.
func TestResolvedRollbackFailureStaysResolved(t *testing.T) {
	a := serve(t)
	approved := func(word string) string {
		id := a.node.Create("production", word)
		a.node.Call(&pb.Payload{Command: &pb.Payload_Approve{Approve: &pb.ApproveCommand{DeploymentId: id}}})
		return id
	}
	a.node.Stage("production", approved("first"))
	a.node.Finish("production")
	a.rejectStaging(approved("second"), "no title")

	a.node.Deploy("first")
	second := a.node.Deploy("second")
	a.startRollback()
	a.rejectStaging(second, "the table is gone")
	if a.entry(t, health.RollbackFailed.Code) == nil {
		t.Fatal("the failed rollback is not reported")
	}

	a.node.Advance(time.Second)
	a.node.Deploy("third")
	a.rejectStaging(a.node.Create("development", "fourth"), "no title")
	if got := a.entry(t, health.RollbackFailed.Code); got != nil {
		t.Errorf("after a completed deployment and a later failure: %v", got)
	}
}

func TestLostRollbackTargetNeedsAttention(t *testing.T) {
	a := serve(t)
	first := a.commitData(t, "development", "first", "roads", "rivers")
	a.deploy(first)
	a.deploy(a.commitData(t, "development", "second", "lakes"))
	if got := a.entry(t, health.RollbackTargetLost.Code); got != nil {
		t.Errorf("with all files: %v", got)
	}
	for _, test := range []struct{ lose, want string }{{"roads", "roads.geojson"}, {"rivers", "and 1 more"}} {
		a.state().DataFile(dataReference(test.lose).SHA256).Copies = nil
		got := a.entry(t, health.RollbackTargetLost.Code)
		if got.GetDeploymentId() != first || got.GetInformational() || !strings.Contains(got.GetMessage(), test.want) {
			t.Errorf("without %s: %v", test.lose, got)
		}
	}
}

func TestWaitingRevertSuggestsARollback(t *testing.T) {
	a := serve(t)
	var ids []string
	for _, word := range []string{"first", "second", "third"} {
		id := a.node.Create("production", `{"services": [], "x-title": "`+word+`"}`)
		a.node.Call(&pb.Payload{Command: &pb.Payload_Approve{Approve: &pb.ApproveCommand{DeploymentId: id}}})
		a.node.Stage("production", id)
		a.node.Finish("production")
		ids = append(ids, id)
	}
	a.node.Create("production", `{"services": []}`)
	if got := a.entry(t, health.RollbackAvailable.Code); got != nil {
		t.Errorf("a new version waits: %v", got)
	}

	revert := a.node.Lead(&pb.Payload{Command: &pb.Payload_CreateDeployment{CreateDeployment: &pb.CreateDeployment{
		Environment: "production", ExpectedSequence: a.node.Environment("production").Sequence, IdStem: "production-20300101-000000",
		Commit: admintest.Commit("revert"), Digest: a.state().Deployment(ids[0]).Digest, Branch: "main",
	}}}).DeploymentID
	got := a.entry(t, health.RollbackAvailable.Code)
	if got.GetDeploymentId() != revert || !got.GetInformational() || !strings.Contains(got.GetRemedy(), "rollback -e production --to "+ids[0]) {
		t.Errorf("a revert waits: %v", got)
	}

	fsm.PolicyInForce(a.state(), "production").RollbackRequiresApproval = true
	if got := a.entry(t, health.RollbackAvailable.Code); got != nil {
		t.Errorf("rollbacks need approval too: %v", got)
	}
}

func TestAttentionQuotesOnlyVisibleEnvironments(t *testing.T) {
	a := serve(t)
	a.node.Notify(&pb.NotificationValue{Name: "chat", Type: "webhook", Environments: []string{"development"}})
	a.node.Deploy("first")
	second := a.node.Deploy("second")
	a.startRollback()
	a.rejectStaging(second, "secret cause")
	state := a.state()
	for d := range state.Deliveries() {
		d.Problem = "secret target"
	}
	state.Node("n1").Serves[0].Healthy = false
	state.Node("n1").Serves[0].Message = "layer a: secret fault"
	service := &clusters{core: &core{Config: Config{Store: a.node.Store()}.withDefaults()}}
	for environment, secrets := range map[string]int{"production": 0, "development": 4, AllEnvironments: 4} {
		ctx := withIdentity(t.Context(), Identity{Roles: map[string]Role{environment: Viewer}})
		servers, members := service.servers(ctx, state, Status{Servers: []RaftServer{{ID: "n1"}}})
		servers[0].Warnings = []string{"development: secret warning"}
		shown := fmt.Sprint(service.attention(ctx, state, &pb.GetStatusResponse{Servers: servers}, members))
		if strings.Count(shown, "secret") != secrets || strings.Contains(shown, "development") != (secrets > 0) {
			t.Errorf("viewer@%s: %s", environment, shown)
		}
	}
}
