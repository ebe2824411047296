package admin

import (
	"context"
	"iter"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// deployments is the DeploymentService.
type deployments struct {
	pb.UnimplementedDeploymentServiceServer
	*core
}

// matching yields the deployments that pass the filters of a request.
func matching(all iter.Seq[*fsm.Deployment], r *pb.ListDeploymentsRequest) iter.Seq[*fsm.Deployment] {
	prefix := strings.ToLower(r.GetCommit())
	return func(yield func(*fsm.Deployment) bool) {
		for d := range all {
			hasState := len(r.GetStates()) == 0 || slices.Contains(r.GetStates(), stateMessage(d.State))
			if hasState && strings.HasPrefix(d.Commit, prefix) && !yield(d) {
				return
			}
		}
	}
}

// ListDeployments returns the newest first.
func (s *deployments) ListDeployments(ctx context.Context, r *pb.ListDeploymentsRequest) (*pb.ListDeploymentsResponse, error) {
	var c check
	c.optionalName("environment", r.GetEnvironment())
	if r.GetCommit() != "" {
		c.commit("commit", r.GetCommit())
	}
	if err := c.err(); err != nil {
		return nil, err
	}
	visible, err := s.mayRead(ctx, r.GetEnvironment())
	if err != nil {
		return nil, err
	}
	list := withFilters(r, "deployments", r.GetEnvironment())
	before, err := position(r.GetPageToken(), ^uint64(0), list...)
	if err != nil {
		return nil, err
	}
	state, err := s.read(ctx, r.GetConsistency())
	if err != nil {
		return nil, err
	}
	all, err := deploymentsBefore(state, r.GetEnvironment(), before)
	if err != nil {
		return nil, err
	}
	all = visibleOnly(all, func(d *fsm.Deployment) string { return d.Environment }, visible)
	messages, last, more := page(matching(all, r), pageSize(r.GetPageSize()), func(d *fsm.Deployment) *pb.Deployment {
		return deploymentMessage(state, d)
	})
	response := &pb.ListDeploymentsResponse{Deployments: messages, AppliedIndex: state.Index()}
	if more {
		response.NextPageToken = pageToken(last.Ordinal, list...)
	}
	return response, nil
}

func deploymentsBefore(state *fsm.State, environment string, ordinal uint64) (iter.Seq[*fsm.Deployment], error) {
	if environment == "" {
		return newestDeployments(state, ordinal), nil
	}
	if _, err := findEnvironment(state, environment); err != nil {
		return nil, err
	}
	return state.DeploymentsBefore(environment, ordinal), nil
}

// GetDeployment returns one deployment.
func (s *deployments) GetDeployment(ctx context.Context, r *pb.GetDeploymentRequest) (*pb.GetDeploymentResponse, error) {
	var c check
	c.name("id", r.GetId())
	if err := c.err(); err != nil {
		return nil, err
	}
	state, err := s.read(ctx, r.GetConsistency())
	if err != nil {
		return nil, err
	}
	d, err := findDeployment(state, r.GetId())
	if err != nil {
		return nil, err
	}
	if _, err := s.mayRead(ctx, d.Environment); err != nil {
		return nil, err
	}
	m := deploymentMessage(state, d)
	m.Notices = noticeMessages(s.notices(ctx, state).Of(d))
	if retry := s.reviewOfRetry(state, d); retry != nil {
		m.Review = reviewMessages(retry)
	}
	return &pb.GetDeploymentResponse{Deployment: m, AppliedIndex: state.Index()}, nil
}

// PlanDeployment returns the plan of a deployment. For an environment, it is
// the plan of the newest deployment that waits, or else that of the newest
// commit.
func (s *deployments) PlanDeployment(ctx context.Context, r *pb.PlanDeploymentRequest) (*pb.PlanDeploymentResponse, error) {
	var c check
	if r.GetId() == "" {
		c.name("environment", r.GetEnvironment())
	} else {
		c.name("id", r.GetId())
		c.optionalName("environment", r.GetEnvironment())
	}
	c.optionalName("against", r.GetAgainst())
	c.optionalName("expected_active_id", r.GetExpectedActiveId())
	c.optionalName("configuration_of", r.GetConfigurationOf())
	if err := c.err(); err != nil {
		return nil, err
	}
	state, err := s.read(ctx, r.GetConsistency())
	if err != nil {
		return nil, err
	}
	if r.GetRollback() {
		return s.planRollback(ctx, state, r)
	}
	d, err := planned(state, r.GetId(), r.GetEnvironment())
	if err != nil {
		return nil, err
	}
	environment := r.GetEnvironment()
	if d != nil {
		environment = d.Environment
	}
	if _, err := s.mayRead(ctx, environment); err != nil {
		return nil, err
	}
	if d == nil {
		return &pb.PlanDeploymentResponse{Plan: nothingPlanned(state.Environment(r.GetEnvironment())), AppliedIndex: state.Index()}, nil
	}
	plan, err := storedPlan(d)
	if err != nil {
		return nil, s.readFailed(err)
	}
	notices := s.notices(ctx, state).Of(d)
	plan.Warnings = slices.Concat(planning.NoticeTexts(notices), planWarnings(state, d), plan.Warnings)
	response := &pb.PlanDeploymentResponse{
		Plan: planMessage(d, plan), Deployment: deploymentMessage(state, d), AppliedIndex: state.Index(), Commits: commitMessages(state, d, plan),
	}
	response.Deployment.Notices = noticeMessages(notices)
	switch {
	case r.GetConfigurationOf() != "":
		if _, err := s.mayRead(ctx, r.GetConfigurationOf()); err != nil {
			return nil, err
		}
		response.Commits = nil
		response.Plan, err = promotion(state, d, r.GetConfigurationOf(), s.features(ctx))
		if err != nil {
			return nil, s.readFailed(err)
		}
	case r.GetAgainst() != "":
		other, err := findDeployment(state, r.GetAgainst())
		if err != nil {
			return nil, err
		}
		response.Commits = nil
		if err := planAgainst(response, state, d, other, s.features(ctx)); err != nil {
			return nil, s.readFailed(err)
		}
	case r.GetIncludeFiles():
		if err := compare(response, state, d, baseOf(state, d), plan); err != nil {
			return nil, s.readFailed(err)
		}
	}
	return response, nil
}
