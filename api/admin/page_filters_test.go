package admin

import (
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestPageTokenBelongsToItsFilters(t *testing.T) {
	a := serve(t)
	a.node.Create("production", "roads")
	a.node.Create("production", "rivers")
	token := must(a.deployments.ListDeployments(t.Context(), &pb.ListDeploymentsRequest{PageSize: 1}))(t).GetNextPageToken()
	for want, requests := range map[codes.Code][]*pb.ListDeploymentsRequest{
		codes.OK:              {{PageSize: 5}},
		codes.InvalidArgument: {{Commit: "abcdef12"}, {States: []pb.DeploymentState{pb.DeploymentState_DEPLOYMENT_STATE_COMPLETED}}},
	} {
		for _, request := range requests {
			request.PageToken = token
			if _, err := a.deployments.ListDeployments(t.Context(), request); status.Code(err) != want {
				t.Errorf("%v: %v", request, err)
			}
		}
	}
}
