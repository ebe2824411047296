package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/internal/network/connection"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// errSettled ends a watch when the expected state is reached.
var errSettled = errors.New("settled")

// untilSettled follows a deployment until it has settled, and shows its progress. The watch begins at the index of the
// change, because a node that is behind could otherwise show the state before the change.
func untilSettled(ctx context.Context, s *session, from decided) (*pb.Deployment, error) {
	c, err := s.client()
	if err != nil {
		return nil, err
	}
	bounded, cancel := context.WithTimeout(ctx, s.flags.forOutcome())
	defer cancel()
	display := s.newProgress()
	defer display.close()
	last := from.deployment
	showDeployment(display, last)
	request := &pb.WatchDeploymentsRequest{Id: last.GetId(), AfterIndex: from.index, Progress: true}
	err = connection.Each(c.WatchDeployments(bounded, request), func(m *pb.WatchDeploymentsResponse) error {
		if m.GetDeployment() == nil {
			return nil
		}
		last = m.GetDeployment()
		showDeployment(display, last)
		if settled(last) {
			return errSettled
		}
		return nil
	})
	return last, watchError(ctx, s, err, fmt.Sprintf("%s is %s", last.GetId(), stateName(last)))
}

// watchError converts the end of a watch to the error that decides the exit code. state describes the last state, for the
// message.
func watchError(ctx context.Context, s *session, err error, state string) error {
	switch {
	case err == nil, errors.Is(err, errSettled):
		return nil
	case ctx.Err() != nil:
		return fmt.Errorf("interrupted: %s, and it continues: %w", state, ctx.Err())
	case errors.Is(err, context.DeadlineExceeded):
		return fmt.Errorf("%w after %s: %s, and it continues", errTimeout, s.flags.forOutcome(), state)
	}
	return err
}

// watchEnvironment follows an environment until done returns an error. errSettled is the normal end, and any other
// error ends the command.
func watchEnvironment(ctx context.Context, s *session, name string, done func(*pb.WatchEnvironmentsResponse) error) error {
	c, err := s.client()
	if err != nil {
		return err
	}
	return connection.Each(c.WatchEnvironments(ctx, &pb.WatchEnvironmentsRequest{Name: name}), done)
}

// environmentWith reads one environment.
func environmentWith(ctx context.Context, s *session, request *pb.GetEnvironmentRequest) (answer *pb.GetEnvironmentResponse, err error) {
	err = s.call(ctx, func(ctx context.Context, c *client.Client) (err error) {
		answer, err = c.Environments().GetEnvironment(ctx, request)
		return err
	})
	return answer, err
}
