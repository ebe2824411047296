package deploy

import (
	"context"
	"fmt"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/internal/network/connection"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// untilSettled follows a deployment until it has settled, and shows its progress. The watch begins at the index of the
// change, because a node that is behind could otherwise show the state before the change.
func untilSettled(ctx context.Context, s *cli.Session, from decided) (*pb.Deployment, error) {
	c, err := s.Client()
	if err != nil {
		return nil, err
	}
	bounded, cancel := context.WithTimeout(ctx, s.Flags.ForOutcome())
	defer cancel()
	display := s.NewProgress()
	defer display.Close()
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
			return cli.ErrSettled
		}
		return nil
	})
	return last, cli.WatchError(ctx, s, err, fmt.Sprintf("%s is %s%s", last.GetId(), stateName(last), reasonsOf(last)))
}

// watchEnvironment follows an environment until done returns an error. cli.ErrSettled is the normal end, and any other
// error ends the command.
func watchEnvironment(ctx context.Context, s *cli.Session, name string, done func(*pb.WatchEnvironmentsResponse) error) error {
	c, err := s.Client()
	if err != nil {
		return err
	}
	return connection.Each(c.WatchEnvironments(ctx, &pb.WatchEnvironmentsRequest{Name: name}), done)
}

// environmentWith reads one environment.
func environmentWith(ctx context.Context, s *cli.Session, request *pb.GetEnvironmentRequest) (*pb.GetEnvironmentResponse, error) {
	return pb.NewEnvironmentServiceClient(s).GetEnvironment(ctx, request)
}
