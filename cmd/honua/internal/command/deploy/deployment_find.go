package deploy

import (
	"context"
	"slices"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// namingHelp describes the argument that findDeployment resolves.
const namingHelp = `The argument is a deployment's id, an environment or a commit.
If a commit has deployments in several environments, choose one with -e, unless only one awaits approval.`

// findDeployment returns the deployment that `name` stands for, which for an environment is its newest one. `environment`
// may be empty. Only commands that read use it, because a decision must name its deployment exactly.
func findDeployment(ctx context.Context, s *cli.Session, name, environment string, read cli.ReadFlags) (*pb.Deployment, error) {
	byID, unknownID := getDeployment(ctx, s, name, read.Consistency())
	if status.Code(unknownID) != codes.NotFound {
		return byID, unknownID
	}
	var found []*pb.Deployment // the commit's newest deployment in each environment
	request := &pb.ListDeploymentsRequest{Environment: environment, PageSize: 200, Consistency: read.Consistency()}
	for more := true; more; more = request.GetPageToken() != "" {
		page, err := pb.NewDeploymentServiceClient(s).ListDeployments(ctx, request)
		if err != nil {
			return nil, err
		}
		for _, d := range page.GetDeployments() { // the newest come first
			if d.GetEnvironment() == name {
				return d, nil
			}
			isCommit := len(name) >= shortestCommit && strings.HasPrefix(d.GetCommit(), strings.ToLower(name))
			isNewer := func(other *pb.Deployment) bool {
				return other.GetEnvironment() == d.GetEnvironment() && other.GetCommit() == d.GetCommit()
			}
			if isCommit && !slices.ContainsFunc(found, isNewer) {
				found = append(found, d)
			}
		}
		request.PageToken = page.GetNextPageToken()
	}
	undecided := slices.DeleteFunc(slices.Clone(found), func(d *pb.Deployment) bool {
		return d.GetState() != pb.DeploymentState_DEPLOYMENT_STATE_AWAITING_APPROVAL
	})
	switch {
	case len(found) == 0:
		return nil, unknownID
	case len(found) == 1:
		return found[0], nil
	case len(undecided) == 1:
		return undecided[0], nil
	}
	return nil, listWaiting(s, "commit "+name+" has several deployments; name one, or add -e", found)
}
