package deploy

import (
	"context"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// decision is a call that changes one deployment.
type decision func(context.Context) (decided, error)

// decided is a deployment right after a change, and the index of that change.
type decided struct {
	deployment *pb.Deployment
	index      uint64
}

// decide makes a change after which the deployment continues, and waits for the
// outcome.
func decide(ctx context.Context, s *cli.Session, write *cli.WriteFlags, change decision) error {
	after, err := change(ctx)
	if err != nil {
		return err
	}
	return followDeployment(ctx, s, write, after)
}

// followDeployment waits for the outcome of a deployment that a change lets continue.
func followDeployment(ctx context.Context, s *cli.Session, write *cli.WriteFlags, after decided) error {
	if write.Async || settled(after.deployment) {
		return deploymentOutcome(ctx, s, after.deployment, write.ExitCode, write.Async)
	}
	last, err := untilSettled(ctx, s, after)
	if err != nil {
		return err
	}
	return deploymentOutcome(ctx, s, last, write.ExitCode, false)
}

// endDeployment makes a change that ends a deployment.
func endDeployment(ctx context.Context, s *cli.Session, change decision) error {
	after, err := change(ctx)
	if err != nil {
		return err
	}
	return printDeployment(s, after.deployment)
}
