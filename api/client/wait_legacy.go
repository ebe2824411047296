package client

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// watchForCommit waits until the active version contains the commit. It is the fallback for clusters older than 0.9.0,
// which have no CommitService.
func (c *Client) watchForCommit(ctx context.Context, environment, commit string, progress func(*pb.Environment)) (*pb.Environment, error) {
	var last *pb.Environment
	var asked uint64 // index of the last activation found not to contain the commit
	for m, err := range c.WatchEnvironments(ctx, &pb.WatchEnvironmentsRequest{Name: environment}) {
		if err != nil {
			return last, err
		}
		last = m.GetEnvironment()
		current := last.GetCurrentDeployment()
		idle := last.GetOperation() == nil && current.GetState() != pb.DeploymentState_DEPLOYMENT_STATE_APPLYING
		if idle && (strings.HasPrefix(last.GetDeployedCommit(), commit) || strings.HasPrefix(last.GetSyncedCommit(), commit)) {
			break
		}
		if idle && last.GetActivationIndex() != asked {
			// After an error it is asked again with the next state: the watch says whether the cluster is gone.
			answer, err := c.Environments().GetEnvironment(ctx, &pb.GetEnvironmentRequest{Name: environment, Commit: commit})
			if now := answer.GetEnvironment(); err == nil && now.GetOperation() == nil {
				if answer.GetBroughtBy() != nil && now.GetHealth() != pb.Health_HEALTH_UNHEALTHY {
					return now, nil
				}
				asked = now.GetActivationIndex()
			}
		}
		if progress != nil {
			progress(last)
		}
		if err := failureOf(current); err != nil && strings.HasPrefix(current.GetCommit(), commit) {
			return last, err
		}
	}
	return last, nil
}

// failureOf returns why a deployment is not served unless somebody acts, or nil.
func failureOf(d *pb.Deployment) error {
	switch d.GetState() {
	case pb.DeploymentState_DEPLOYMENT_STATE_FAILED:
		return fmt.Errorf("%s %w: %s", d.GetId(), ErrDeploymentFailed, d.GetErrorMessage())
	case pb.DeploymentState_DEPLOYMENT_STATE_ROLLED_BACK:
		return fmt.Errorf("%s %w and was rolled back: %s", d.GetId(), ErrDeploymentFailed, cmp.Or(d.GetErrorMessage(), "somebody asked for it"))
	default:
		return nil
	}
}
