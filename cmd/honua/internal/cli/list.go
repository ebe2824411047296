package cli

import (
	"context"

	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// MaxPage is the largest page that the API returns.
const MaxPage = 1000

// listPage is the response of a method that lists items.
type listPage interface {
	GetNextPageToken() string
	GetAppliedIndex() uint64
}

// readList reads pages until it has limit items, or all of them if limit is 0, and converts them for output.
func readList[P listPage, T, L any](
	limit uint32, read func(size uint32, token string) (P, error), items func(P) []T, convert func([]T, uint64, string) L,
) (list L, err error) {
	var all []T
	for token := ""; ; {
		size := uint32(MaxPage)
		if limit > 0 {
			size = min(size, limit-uint32(len(all)))
		}
		page, err := read(size, token)
		if err != nil {
			return list, err
		}
		all = append(all, items(page)...)
		token = page.GetNextPageToken()
		if token == "" || (limit > 0 && len(all) >= int(limit)) {
			return convert(all, page.GetAppliedIndex(), token), nil
		}
	}
}

// ListAuditRecords returns up to limit records, or all of them if limit is 0.
func ListAuditRecords(ctx context.Context, s *Session, request *pb.ListAuditRecordsRequest, limit uint32) (view.AuditList, error) {
	read := func(size uint32, token string) (*pb.ListAuditRecordsResponse, error) {
		request.PageSize = size
		request.PageToken = token
		return pb.NewAuditServiceClient(s).ListAuditRecords(ctx, request)
	}
	return readList(limit, read, (*pb.ListAuditRecordsResponse).GetRecords, view.NewAuditList)
}

// ListDeployments returns up to limit deployments, or all of them if limit is 0.
func ListDeployments(ctx context.Context, s *Session, environment string, limit uint32, consistency pb.Consistency) (view.DeploymentList, error) {
	read := func(size uint32, token string) (*pb.ListDeploymentsResponse, error) {
		request := &pb.ListDeploymentsRequest{Environment: environment, Consistency: consistency, PageSize: size, PageToken: token}
		return pb.NewDeploymentServiceClient(s).ListDeployments(ctx, request)
	}
	return readList(limit, read, (*pb.ListDeploymentsResponse).GetDeployments, view.NewDeploymentList)
}

// ListActivations returns up to limit activations, or all of them if limit is 0.
func ListActivations(ctx context.Context, s *Session, environment string, limit uint32, consistency pb.Consistency) (view.ActivationList, error) {
	read := func(size uint32, token string) (*pb.ListActivationsResponse, error) {
		request := &pb.ListActivationsRequest{Environment: environment, Consistency: consistency, PageSize: size, PageToken: token}
		return pb.NewEnvironmentServiceClient(s).ListActivations(ctx, request)
	}
	return readList(limit, read, (*pb.ListActivationsResponse).GetActivations, view.NewActivationList)
}

// ListEnvironments returns the environments that the caller may see.
func ListEnvironments(ctx context.Context, s *Session, consistency pb.Consistency) (view.EnvironmentList, error) {
	answer, err := pb.NewEnvironmentServiceClient(s).ListEnvironments(ctx, &pb.ListEnvironmentsRequest{Consistency: consistency})
	list := view.NewEnvironmentList(answer.GetEnvironments(), answer.GetFreeze(), answer.GetAppliedIndex())
	for _, e := range answer.GetRetiredEnvironments() {
		list.RetiredEnvironments = append(list.RetiredEnvironments, view.NewEnvironment(e))
	}
	return list, err
}
