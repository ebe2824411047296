package main

import (
	"context"

	"github.com/honua-io/honua-gitops/api/client"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// decision is a call that changes one deployment.
type decision func(context.Context, *client.Client) (decided, error)

// decided is a deployment right after a change, and the index of that change.
type decided struct {
	deployment *pb.Deployment
	index      uint64
}

func requestChange(ctx context.Context, s *session, change decision) (after decided, err error) {
	if err := s.checkFormat(); err != nil {
		return decided{}, err
	}
	err = s.call(ctx, func(ctx context.Context, c *client.Client) error {
		after, err = change(ctx, c)
		return err
	})
	return after, err
}

// decide makes a change after which the deployment continues, and waits for the
// outcome.
func decide(ctx context.Context, s *session, write *writeFlags, change decision) error {
	after, err := requestChange(ctx, s, change)
	if err != nil {
		return err
	}
	if write.async || settled(after.deployment) {
		return deploymentOutcome(s, after.deployment, write.exitCode, write.async)
	}
	last, err := untilSettled(ctx, s, after)
	if err != nil {
		return err
	}
	return deploymentOutcome(s, last, write.exitCode, false)
}

// endDeployment makes a change that ends a deployment.
func endDeployment(ctx context.Context, s *session, change decision) error {
	after, err := requestChange(ctx, s, change)
	if err != nil {
		return err
	}
	return printDeployment(s, after.deployment)
}
