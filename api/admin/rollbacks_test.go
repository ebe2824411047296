package admin

import (
	"testing"

	"google.golang.org/grpc/codes"

	"github.com/honua-io/honua-gitops/internal/syntax/uuidv7"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/prototest"
)

func TestRollbackUndoesOnlyTheExpectedDeployment(t *testing.T) {
	a := serve(t)
	a.node.Deploy("first")
	good := a.node.Deploy("good")
	bad := a.node.Deploy("bad")
	undo := func(id string) (*pb.RollbackDeploymentResponse, error) {
		return a.deployments.RollbackDeployment(t.Context(), &pb.RollbackDeploymentRequest{
			RequestId: id, Environment: "development", ExpectedActiveId: bad, Reason: "incident",
		})
	}
	id := uuidv7.New(epoch)
	started := must(undo(id))(t)
	_, err := undo("")
	wantCode(t, err, codes.Aborted, "BUSY")
	a.deploy("")
	_, err = undo("")
	wantCode(t, err, codes.Aborted, "ACTIVE_CHANGED")
	prototest.Has(t, must(undo(id))(t), `operation_id: %d`, started.GetOperationId()) // a retry gets the first result (I3)
	if env := a.node.Environment("development"); env.Active.DeploymentID != good || env.Operation != nil {
		t.Errorf("%+v", env)
	}
}

func TestGetRollbackFindsAnOutcomeAfterLaterOnes(t *testing.T) {
	a := serve(t)
	good := a.node.Deploy("good")
	bad := a.node.Deploy("bad")
	get := func(id uint64) (*pb.GetRollbackResponse, error) {
		return pb.NewRollbackServiceClient(a.conn).GetRollback(t.Context(), &pb.GetRollbackRequest{Environment: "development", OperationId: id})
	}
	_, err := get(a.node.Environment("development").LastOutcome.Operation) // that of a deployment
	wantCode(t, err, codes.NotFound, "UNKNOWN_ROLLBACK")

	request := &pb.RollbackDeploymentRequest{Environment: "development", Reason: "incident"}
	id := must(a.deployments.RollbackDeployment(t.Context(), request))(t).GetOperationId()
	prototest.Has(t, must(get(id))(t), `operation { target_id: %q }`, good)
	a.deploy("")
	a.rollBack(bad)
	prototest.Has(t, must(get(id))(t), `outcome { ok: true deployment_id: %q target_id: %q }`, bad, good)
}
