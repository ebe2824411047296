package admin

import (
	"context"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/scheduler"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// planRollback says where a rollback would go now, and what it would change.
func (s *deployments) planRollback(ctx context.Context, state *fsm.State, r *pb.PlanDeploymentRequest) (*pb.PlanDeploymentResponse, error) {
	if _, err := s.mayRead(ctx, r.GetEnvironment()); err != nil {
		return nil, err
	}
	env, err := findEnvironment(state, r.GetEnvironment())
	if err != nil {
		return nil, err
	}
	target, err := state.RollbackTarget(env, r.GetId())
	if err != nil {
		return nil, s.readFailed(err)
	}
	active, err := findDeployment(state, env.Active.DeploymentID)
	if err != nil {
		return nil, err
	}
	answer := &pb.PlanDeploymentResponse{Deployment: deploymentMessage(state, target), AppliedIndex: state.Index(), Rollback: true}
	ctx = scheduler.WithRequester(ctx, scheduler.Requester{Environment: env.Name, Priority: scheduler.Rollback})
	if err := against(answer, state, target, active, s.features(ctx, state)); err != nil {
		return nil, s.readFailed(err)
	}
	if target.State == fsm.RolledBack {
		answer.Plan.Warnings = append([]string{target.ID + " was rolled back itself: " + target.Error}, answer.Plan.Warnings...)
	}
	return answer, nil
}
