package cli

import (
	"context"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// MaxPage is the largest page that the API returns.
const MaxPage = 1000

// pageSize returns how many items to request next.
func pageSize(limit uint32, have int) uint32 {
	if limit == 0 {
		return MaxPage
	}
	return min(limit-uint32(have), MaxPage)
}

// ListAuditRecords reads pages until it has limit records, or all of them if limit is 0.
func ListAuditRecords(ctx context.Context, s *Session, request *pb.ListAuditRecordsRequest, limit uint32) (view.AuditList, error) {
	if err := s.CheckFormat(); err != nil {
		return view.AuditList{}, err
	}
	var all []*pb.AuditRecord
	for {
		request.PageSize = pageSize(limit, len(all))
		var page *pb.ListAuditRecordsResponse
		err := s.Call(ctx, func(ctx context.Context, c *client.Client) (err error) {
			page, err = c.Audit().ListAuditRecords(ctx, request)
			return err
		})
		if err != nil {
			return view.AuditList{}, err
		}
		all = append(all, page.GetRecords()...)
		request.PageToken = page.GetNextPageToken()
		if request.PageToken == "" || (limit > 0 && len(all) >= int(limit)) {
			return view.NewAuditList(all, page.GetAppliedIndex(), page.GetNextPageToken()), nil
		}
	}
}

// ListDeployments reads pages until it has limit deployments, or all of them if
// limit is 0.
func ListDeployments(ctx context.Context, s *Session, environment string, limit uint32, consistency pb.Consistency) (view.DeploymentList, error) {
	if err := s.CheckFormat(); err != nil {
		return view.DeploymentList{}, err
	}
	var all []*pb.Deployment
	request := &pb.ListDeploymentsRequest{Environment: environment, Consistency: consistency}
	for {
		request.PageSize = pageSize(limit, len(all))
		var page *pb.ListDeploymentsResponse
		err := s.Call(ctx, func(ctx context.Context, c *client.Client) (err error) {
			page, err = c.Deployments().ListDeployments(ctx, request)
			return err
		})
		if err != nil {
			return view.DeploymentList{}, err
		}
		all = append(all, page.GetDeployments()...)
		request.PageToken = page.GetNextPageToken()
		if request.PageToken == "" || (limit > 0 && len(all) >= int(limit)) {
			return view.NewDeploymentList(all, page.GetAppliedIndex(), page.GetNextPageToken()), nil
		}
	}
}

// ListEnvironments returns the environments that the caller may see.
func ListEnvironments(ctx context.Context, s *Session, consistency pb.Consistency) (list view.EnvironmentList, err error) {
	err = s.Call(ctx, func(ctx context.Context, c *client.Client) error {
		answer, err := c.Environments().ListEnvironments(ctx, &pb.ListEnvironmentsRequest{Consistency: consistency})
		list = view.NewEnvironmentList(answer.GetEnvironments(), answer.GetFreeze(), answer.GetAppliedIndex())
		for _, e := range answer.GetRetiredEnvironments() {
			list.RetiredEnvironments = append(list.RetiredEnvironments, view.NewEnvironment(e))
		}
		return err
	})
	return list, err
}

// ListActivations reads pages until it has limit activations, or all of them if limit is 0.
func ListActivations(ctx context.Context, s *Session, environment string, limit uint32, consistency pb.Consistency) (view.ActivationList, error) {
	if err := s.CheckFormat(); err != nil {
		return view.ActivationList{}, err
	}
	var all []*pb.Activation
	request := &pb.ListActivationsRequest{Environment: environment, Consistency: consistency}
	for {
		request.PageSize = pageSize(limit, len(all))
		var page *pb.ListActivationsResponse
		err := s.Call(ctx, func(ctx context.Context, c *client.Client) (err error) {
			page, err = c.Environments().ListActivations(ctx, request)
			return err
		})
		if err != nil {
			return view.ActivationList{}, err
		}
		all = append(all, page.GetActivations()...)
		request.PageToken = page.GetNextPageToken()
		if request.PageToken == "" || (limit > 0 && len(all) >= int(limit)) {
			return view.NewActivationList(all, page.GetAppliedIndex(), page.GetNextPageToken()), nil
		}
	}
}
