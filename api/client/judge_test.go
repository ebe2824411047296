package client

import (
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Every code is judged in three forms: without an ErrorInfo, with one that says nothing about the outcome, and with one
// that says that nothing was executed.
func TestJudge(t *testing.T) {
	nothing := map[string]string{"outcome": "not_executed"}
	for code, want := range map[codes.Code]struct{ bare, silent, notExecuted verdict }{
		codes.Unavailable:        {unclear, unclear, elsewhere},
		codes.DeadlineExceeded:   {unclear, unclear, elsewhere},
		codes.Canceled:           {unclear, unclear, elsewhere},
		codes.Unknown:            {unclear, unclear, elsewhere},
		codes.Internal:           {broken, broken, final},
		codes.DataLoss:           {broken, broken, final},
		codes.ResourceExhausted:  {final, open, final},
		codes.FailedPrecondition: {final, open, final},
		codes.Aborted:            {final, open, final},
		codes.InvalidArgument:    {final, open, final},
		codes.NotFound:           {final, open, final},
		codes.PermissionDenied:   {final, open, final},
		codes.Unauthenticated:    {final, open, final},
	} {
		if got := judge(status.Error(code, "x")); got != want.bare {
			t.Errorf("%s alone: %d, want %d", code, got, want.bare)
		}
		if got := judge(answer(code, "why", "x", nil)); got != want.silent {
			t.Errorf("%s with a reason: %d, want %d", code, got, want.silent)
		}
		if got := judge(answer(code, "why", "x", nothing)); got != want.notExecuted {
			t.Errorf("%s, not executed: %d, want %d", code, got, want.notExecuted)
		}
	}
	// Only these two reasons, in upper or lower case, mean that another node or a later attempt may execute the call.
	for code, reason := range map[codes.Code]string{codes.ResourceExhausted: "OVERLOADED", codes.FailedPrecondition: "not_leader", codes.Aborted: "NOT_LEADER"} {
		if got := judge(answer(code, reason, "x", nothing)); got != elsewhere {
			t.Errorf("%s: %d", reason, got)
		}
		if got := judge(answer(code, reason, "x", nil)); got != open {
			t.Errorf("%s that does not say that nothing was executed: %d", reason, got)
		}
	}
	if got := judge(answer(codes.FailedPrecondition, "wrong_state", "x", map[string]string{"outcome": "not_executed", "decided": "true"})); got != decided {
		t.Errorf("what the state machine decided: %d", got)
	}
}

// A change is sent with the caller's request id, or with a new one in a copy of the request. Reads have no request id.
// A change whose request has no field for one is not repeated.
func TestCallsByTheirEffect(t *testing.T) {
	newID := func() string { return "new" }
	own := &pb.ApproveDeploymentRequest{Id: "d", RequestId: "own"}
	if c := newCall(pb.DeploymentService_ApproveDeployment_FullMethodName, own, newID); c.effect != keyed || c.requestID != "own" || c.message != any(own) {
		t.Errorf("%+v", c)
	}
	without := &pb.ApproveDeploymentRequest{Id: "d"}
	c := newCall(pb.DeploymentService_ApproveDeployment_FullMethodName, without, newID)
	if c.effect != keyed || c.requestID != "new" || !proto.Equal(c.message.(proto.Message), &pb.ApproveDeploymentRequest{Id: "d", RequestId: "new"}) || without.GetRequestId() != "" {
		t.Errorf("%+v, of %v", c, without)
	}
	if c := newCall(pb.ClusterService_TransferLeadership_FullMethodName, &pb.TransferLeadershipRequest{}, newID); c.effect != once || c.requestID != "" {
		t.Errorf("%+v", c)
	}
	if c := newCall(pb.DeploymentService_GetDeployment_FullMethodName, &pb.GetDeploymentRequest{}, newID); c.effect != reads || c.requestID != "" {
		t.Errorf("%+v", c)
	}
}
