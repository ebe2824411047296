package admin

import (
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/syntax/uuidv7"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestApprove(t *testing.T) {
	a := serve(t)
	id := a.node.Create("production", "roads")
	waiting, err := a.deployments.GetDeployment(t.Context(), &pb.GetDeploymentRequest{Id: id})
	if err != nil {
		t.Fatal(err)
	}
	d := waiting.GetDeployment()
	if d.GetState() != pb.DeploymentState_DEPLOYMENT_STATE_AWAITING_APPROVAL || d.GetRequiredApprovers() != 1 {
		t.Fatalf("%v", d)
	}
	if until := d.GetApprovalExpiresAt().AsTime().Sub(epoch); until < time.Hour || until > time.Hour+time.Minute {
		t.Errorf("expires after %v", until)
	}
	_, err = a.deployments.ApproveDeployment(t.Context(), &pb.ApproveDeploymentRequest{Id: id, Approver: "grace", ExpectedCommit: admintest.Commit("rivers")})
	if got := clientErrorOf(t, err); got.code != codes.FailedPrecondition || got.metadata["outcome"] != "not_executed" {
		t.Errorf("%v", got)
	}
	_, err = a.deployments.ApproveDeployment(t.Context(), &pb.ApproveDeploymentRequest{Id: id, Approver: "ADA"})
	wantCode(t, err, codes.PermissionDenied, "CONTRIBUTOR")
	response, err := a.deployments.ApproveDeployment(t.Context(), &pb.ApproveDeploymentRequest{
		Id: id, Approver: "grace", Comment: "looks good", ExpectedCommit: d.GetCommit(),
		ExpectedDigest: d.GetDigest(), ExpectedPolicyDigest: d.GetPolicyDigest(),
	})
	if err != nil {
		t.Fatal(err)
	}
	approved := response.GetDeployment()
	if approved.GetState() != pb.DeploymentState_DEPLOYMENT_STATE_PENDING || approved.GetApprovals()[0].GetApprover() != "grace" {
		t.Errorf("%v", approved)
	}
}

// The error of a decision about a superseded deployment names the deployment that replaced it.
func TestDecisionsNameTheSuccessor(t *testing.T) {
	a := serve(t)
	first := a.node.Create("production", "roads")
	second := a.node.Create("production", "rivers")
	_, approve := a.deployments.ApproveDeployment(t.Context(), &pb.ApproveDeploymentRequest{Id: first, Approver: "grace"})
	_, reject := a.deployments.RejectDeployment(t.Context(), &pb.RejectDeploymentRequest{Id: first, Reason: "x", Approver: "grace"})
	for _, err := range []error{approve, reject} {
		wantCode(t, err, codes.FailedPrecondition, "WRONG_STATE")
		if !strings.Contains(err.Error(), second+" replaced it") {
			t.Error(err)
		}
	}
}

func TestRejectCancelRetry(t *testing.T) {
	a := serve(t)
	rejected := a.node.Create("production", "roads")
	response, err := a.deployments.RejectDeployment(t.Context(), &pb.RejectDeploymentRequest{Id: rejected, Reason: "wrong table", Approver: "grace"})
	if err != nil {
		t.Fatal(err)
	}
	d := response.GetDeployment()
	if d.GetState() != pb.DeploymentState_DEPLOYMENT_STATE_FAILED || d.GetReasonCode() != "rejected" || !strings.Contains(d.GetErrorMessage(), "wrong table") {
		t.Errorf("%v", d)
	}
	shown, err := a.environments.GetEnvironment(t.Context(), &pb.GetEnvironmentRequest{Name: "production"})
	if err != nil || len(shown.GetEnvironment().GetHolds()) != 1 {
		t.Errorf("holds %v, %v", shown.GetEnvironment().GetHolds(), err)
	}
	again, err := a.deployments.RetryDeployment(t.Context(), &pb.RetryDeploymentRequest{Id: rejected, Reason: "table is there now"})
	if err != nil || again.GetDeployment().GetState() != pb.DeploymentState_DEPLOYMENT_STATE_AWAITING_APPROVAL {
		t.Errorf("%v, %v", again, err)
	}
	cancelled, err := a.deployments.CancelDeployment(t.Context(), &pb.CancelDeploymentRequest{Id: rejected, Reason: "not today"})
	if err != nil || cancelled.GetDeployment().GetReasonCode() != "cancelled" {
		t.Errorf("%v, %v", cancelled, err)
	}
	_, err = a.deployments.ApproveDeployment(t.Context(), &pb.ApproveDeploymentRequest{Id: rejected, Approver: "grace"})
	wantCode(t, err, codes.FailedPrecondition, "WRONG_STATE")
}

func TestRollback(t *testing.T) {
	a := serve(t)
	first := a.node.Deploy("roads")
	second := a.node.Deploy("rivers")
	response, err := a.deployments.RollbackDeployment(t.Context(), &pb.RollbackDeploymentRequest{Environment: "development", Reason: "floods"})
	if err != nil {
		t.Fatal(err)
	}
	if response.GetDeployment().GetId() != second || response.GetTargetId() != first {
		t.Errorf("%v", response)
	}
	_, err = a.deployments.RollbackDeployment(t.Context(), &pb.RollbackDeploymentRequest{Environment: "development", ToId: "nonsense", Reason: "r"})
	if got := wantCode(t, err, codes.NotFound, "UNKNOWN_DEPLOYMENT"); got.metadata["nearest"] != "" {
		t.Errorf("nearest %v", got.metadata)
	}
}

// Calls with the same request id are executed once and get the same response (I3).
func TestARequestIDIsExecutedOnce(t *testing.T) {
	a := serve(t)
	id := uuidv7.New(epoch)
	var generations []uint64
	for range 3 {
		response, err := a.environments.SyncEnvironment(t.Context(), &pb.SyncEnvironmentRequest{RequestId: id, Environment: "production", Actor: "grace"})
		if err != nil {
			t.Fatal(err)
		}
		generations = append(generations, response.GetGeneration())
	}
	if !slices.Equal(generations, []uint64{1, 1, 1}) {
		t.Errorf("generations %v", generations)
	}
	_, err := a.environments.SyncEnvironment(t.Context(), &pb.SyncEnvironmentRequest{RequestId: id, Environment: "development", Actor: "grace"})
	wantCode(t, err, codes.InvalidArgument, "REQUEST_ID_REUSED")
	_, err = a.environments.SyncEnvironment(t.Context(), &pb.SyncEnvironmentRequest{RequestId: uuidv7.New(epoch.AddDate(0, 0, -2)), Environment: "production"})
	wantCode(t, err, codes.InvalidArgument, "REQUEST_TOO_OLD")
}

func TestTheServerGeneratesARequestID(t *testing.T) {
	a := serve(t)
	var header metadata.MD
	if _, err := a.environments.SyncEnvironment(t.Context(), &pb.SyncEnvironmentRequest{Environment: "production"}, grpc.Header(&header)); err != nil {
		t.Fatal(err)
	}
	made := header.Get(RequestIDHeader)
	if len(made) != 1 {
		t.Fatalf("header %v", header)
	}
	if at, ok := uuidv7.UnixMilli(made[0]); !ok || at != epoch.UnixMilli() {
		t.Errorf("%s was issued at %d", made[0], at)
	}
	header = nil
	a.node.failWith(errMaybe)
	_, err := a.environments.SyncEnvironment(t.Context(), &pb.SyncEnvironmentRequest{Environment: "production"}, grpc.Header(&header))
	if got := clientErrorOf(t, err); got.metadata["request_id"] == "" || got.metadata["request_id"] != header.Get(RequestIDHeader)[0] {
		t.Errorf("metadata %v, header %v", got.metadata, header)
	}
}

// The actor is the owner of the credentials or, without credentials, the name that the caller gives.
func TestActorOfAChange(t *testing.T) {
	credential := func(c *Config) {
		c.Authenticator = identified{identity: Identity{Name: "grace", Authentication: "token", Source: "10.0.0.9:1", Roles: map[string]Role{AllEnvironments: Admin}}}
	}
	tests := []struct {
		name           string
		alter          []func(*Config)
		claimed        string
		actor          string
		authentication string
		denied         bool
	}{
		{"without credentials, named", nil, "ada", "ada", "none", false},
		{"without credentials, nameless", nil, "", "anonymous", "none", false},
		{"credential", []func(*Config){credential}, "", "grace", "token", false},
		{"credential, same name", []func(*Config){credential}, "GRACE", "grace", "token", false},
		{"credential, another name", []func(*Config){credential}, "ada", "", "", true},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			a := serve(t, tt.alter...)
			_, err := a.environments.PauseEnvironment(t.Context(), &pb.PauseEnvironmentRequest{Environment: "production", Reason: "r", Actor: tt.claimed})
			if tt.denied {
				wantCode(t, err, codes.PermissionDenied, "IDENTITY_MISMATCH")
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			records, err := a.audits.ListAuditRecords(t.Context(), &pb.ListAuditRecordsRequest{PageSize: 1})
			if err != nil {
				t.Fatal(err)
			}
			r := records.GetRecords()[0]
			if r.GetActor() != tt.actor || r.GetAuthentication() != tt.authentication || r.GetSource() == "" {
				t.Errorf("%v", r)
			}
		})
	}
}

// Bad input is refused with the names of the fields, and nothing is proposed.
func TestBadInput(t *testing.T) {
	a := serve(t)
	long := strings.Repeat("x", 5000)
	d := a.deployments
	e := a.environments
	c := a.clusters
	tests := []struct {
		name   string
		call   func() error
		fields []string
	}{
		{"approve", func() error {
			_, err := d.ApproveDeployment(t.Context(), &pb.ApproveDeploymentRequest{RequestId: "a b", Approver: "a\nb", Comment: long, Override: true})
			return err
		}, []string{"request_id", "id", "approver", "comment", "reason"}},
		{"reject", func() error {
			_, err := d.RejectDeployment(t.Context(), &pb.RejectDeploymentRequest{Id: "x", Reason: " \t"})
			return err
		}, []string{"reason"}},
		{"cancel", func() error {
			_, err := d.CancelDeployment(t.Context(), &pb.CancelDeploymentRequest{Id: long})
			return err
		}, []string{"id", "reason"}},
		{"retry", func() error {
			_, err := d.RetryDeployment(t.Context(), &pb.RetryDeploymentRequest{RequestId: long, Id: "x"})
			return err
		}, []string{"request_id"}},
		{"rollback", func() error {
			_, err := d.RollbackDeployment(t.Context(), &pb.RollbackDeploymentRequest{})
			return err
		}, []string{"environment", "reason"}},
		{"get", func() error {
			_, err := d.GetDeployment(t.Context(), &pb.GetDeploymentRequest{})
			return err
		}, []string{"id"}},
		{"plan", func() error {
			_, err := d.PlanDeployment(t.Context(), &pb.PlanDeploymentRequest{})
			return err
		}, []string{"environment"}},
		{"sync", func() error {
			_, err := e.SyncEnvironment(t.Context(), &pb.SyncEnvironmentRequest{})
			return err
		}, []string{"environment"}},
		{"pause nothing", func() error {
			_, err := e.PauseEnvironment(t.Context(), &pb.PauseEnvironmentRequest{})
			return err
		}, []string{"environment", "reason"}},
		{"pause both", func() error {
			_, err := e.PauseEnvironment(t.Context(), &pb.PauseEnvironmentRequest{Environment: "production", All: true, Reason: "r"})
			return err
		}, []string{"environment"}},
		{"pause until yesterday", func() error {
			_, err := e.PauseEnvironment(t.Context(), &pb.PauseEnvironmentRequest{All: true, Reason: "r", Until: timestamppb.New(epoch.AddDate(0, 0, -1))})
			return err
		}, []string{"until"}},
		{"pause until nonsense", func() error {
			_, err := e.PauseEnvironment(t.Context(), &pb.PauseEnvironmentRequest{All: true, Reason: "r", Until: &timestamppb.Timestamp{Nanos: -1}})
			return err
		}, []string{"until"}},
		{"resume", func() error {
			_, err := e.ResumeEnvironment(t.Context(), &pb.ResumeEnvironmentRequest{})
			return err
		}, []string{"environment"}},
		{"add", func() error {
			_, err := c.AddServer(t.Context(), &pb.AddServerRequest{Address: "here"})
			return err
		}, []string{"address"}},
		{"remove", func() error {
			_, err := c.RemoveServer(t.Context(), &pb.RemoveServerRequest{})
			return err
		}, []string{"id"}},
	}
	before := a.node.Store().State().Index()
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			got := wantCode(t, tt.call(), codes.InvalidArgument, "INVALID_REQUEST")
			if !slices.Equal(got.fields, tt.fields) || got.metadata["outcome"] != "not_executed" {
				t.Errorf("fields %v, want %v; %v", got.fields, tt.fields, got.metadata)
			}
		})
	}
	if after := a.node.Store().State().Index(); after != before {
		t.Errorf("%d commands were proposed", after-before)
	}
}

func TestRollbackOfAnInactiveDeploymentIsRefused(t *testing.T) {
	a := serve(t)
	a.node.Deploy("roads")
	good := a.node.Deploy("rivers")
	failed := a.node.Create("development", "lakes")
	rollback := func(to string) error {
		_, err := a.deployments.RollbackDeployment(t.Context(), &pb.RollbackDeploymentRequest{Environment: "development", ToId: to, Reason: "r"})
		return err
	}
	a.node.Lead(&pb.Payload{Command: &pb.Payload_BeginStaging{BeginStaging: &pb.BeginStaging{
		Environment: "development", ExpectedSequence: a.node.Environment("development").Sequence, DeploymentId: failed,
		Participants: []*pb.ParticipantValue{{NodeId: "n1", Incarnation: "i1"}}, Voters: []string{"n1"},
	}}})
	if got := wantCode(t, rollback(""), codes.FailedPrecondition, "NOT_ACTIVE"); !strings.Contains(got.message, "honua deployment cancel "+failed) {
		t.Errorf("while it is staged: %s", got.message)
	}
	env := a.node.Environment("development")
	a.node.Lead(&pb.Payload{Command: &pb.Payload_RecordStaging{RecordStaging: &pb.RecordStaging{
		Environment: "development", ExpectedSequence: env.Sequence, Operation: env.Operation.ID,
		Answers: []*pb.AnswerValue{{NodeId: "n1", Incarnation: "i1", Problems: []string{"connection refused"}}},
	}}})
	if got := wantCode(t, rollback(""), codes.FailedPrecondition, "NOT_ACTIVE"); !strings.Contains(got.message, "still serves "+good) || !strings.Contains(got.message, "--to") {
		t.Errorf("after it failed: %s", got.message)
	}
}

// A refusal names the deployment that replaced another one, and only then.
func TestRefusalsNameTheSuccessor(t *testing.T) {
	a := serve(t)
	old := a.node.Create("production", "roads")
	newest := a.node.Create("production", "rivers")
	s := &deployments{core: a.server.core}
	wrong := func(reason fsm.Code) error { return &problem{failure: Precondition, reason: reason, message: "no"} }
	for name, test := range map[string]struct {
		err  error
		id   string
		want string
	}{
		"replaced":             {wrong("wrong_state"), old, "no; " + newest + " replaced it"},
		"not replaced":         {wrong("wrong_state"), newest, "no"},
		"unknown deployment":   {wrong("wrong_state"), "production-1", "no"},
		"refused for a reason": {wrong("held"), old, "no"},
		"no refusal":           {errUnheardOf, old, errUnheardOf.Error()},
	} {
		if got := s.namingSuccessor(test.err, test.id); got == nil || got.Error() != test.want {
			t.Errorf("%s: %v, want %s", name, got, test.want)
		}
	}
}

func TestUnapprove(t *testing.T) {
	a := serve(t)
	id := a.node.Create("production", "roads")
	must(a.deployments.ApproveDeployment(t.Context(), &pb.ApproveDeploymentRequest{Id: id, Approver: "grace"}))(t)

	var trailer metadata.MD
	_, err := a.deployments.UnapproveDeployment(t.Context(), &pb.UnapproveDeploymentRequest{Id: id, Approver: "other"}, grpc.Trailer(&trailer))
	wantCode(t, err, codes.FailedPrecondition, "NOT_APPROVED")
	if got := trailer.Get("honua-reason"); !slices.Equal(got, []string{"NOT_APPROVED"}) {
		t.Errorf("the trailer has the reason %q", got)
	}

	d := must(a.deployments.UnapproveDeployment(t.Context(), &pb.UnapproveDeploymentRequest{Id: id, Approver: "grace"}))(t).GetDeployment()
	if d.GetState() != pb.DeploymentState_DEPLOYMENT_STATE_AWAITING_APPROVAL || len(d.GetApprovals()) > 0 {
		t.Errorf("got %v", d)
	}
}
