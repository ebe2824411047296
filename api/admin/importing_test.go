package admin

import (
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/timestamppb"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/prototest"
)

func TestImport(t *testing.T) {
	a := serve(t)
	a.node.Deploy("roads")
	request := &pb.ImportEnvironmentRequest{
		Environment: "development", Source: "development.json", RequestId: "import-1", Actor: "grace",
		Deployments: []*pb.Deployment{{Id: "development-20251023-143022", Commit: "abcdef0123", State: pb.DeploymentState_DEPLOYMENT_STATE_COMPLETED}},
	}
	for range 2 { // the repeated request gets the response of the first one (I3)
		response, err := a.environments.ImportEnvironment(t.Context(), request)
		if err != nil || response.GetImported() != 1 || response.GetEnvironment().GetName() != "development" {
			t.Fatalf("%v, %v", response, err)
		}
	}
	got, err := a.deployments.GetDeployment(t.Context(), &pb.GetDeploymentRequest{Id: "development-20251023-143022"})
	if d := got.GetDeployment(); err != nil || !d.GetImported() || d.GetInitiatedBy() != "import" || d.GetActivationIndex() != 0 {
		t.Fatalf("%v, %v", got, err)
	}
	for _, wrong := range []*pb.ImportEnvironmentRequest{
		{Environment: "development"},
		{Environment: "development", Source: "f", Deployments: make([]*pb.Deployment, maxImported+1)},
		{Environment: "development", Source: "f", Deployments: []*pb.Deployment{{Id: "other-1"}}},
	} {
		if _, err := a.environments.ImportEnvironment(t.Context(), wrong); status.Code(err) != codes.InvalidArgument {
			t.Errorf("%v", err)
		}
	}
}

func TestImportedRecordsAreWhole(t *testing.T) {
	prototest.Equal(t, importCommand(&pb.ImportEnvironmentRequest{Deployments: []*pb.Deployment{{Id: "d1"}, {
		Id: "d2", Commit: "c2", Branch: "main", Author: "Ada", Message: "m", State: pb.DeploymentState_DEPLOYMENT_STATE_FAILED,
		StartedAt: timestamppb.New(time.UnixMilli(1)), CompletedAt: timestamppb.New(time.UnixMilli(2)), InitiatedBy: "grace", ErrorMessage: "e",
	}}}), `deployments { id: "d1" } deployments { id: "d2" commit: "c2" branch: "main" author: "Ada" message: "m" state: 5
		started_ms: 1 completed_ms: 2 initiated_by: "grace" error: "e" }`)
}
