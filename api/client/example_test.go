package client_test

import (
	"context"
	"fmt"
	"net"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/api/client"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func ExampleOutcomeOf() {
	c, stop := exampleClient()
	defer stop()

	for _, reason := range []string{"maintenance", ""} {
		// After the outcome Unknown, send the same request again: the id keeps it from being executed twice.
		request := &pb.PauseEnvironmentRequest{RequestId: client.NewRequestID(time.Now()), All: true, Reason: reason}
		_, err := c.Environments().PauseEnvironment(context.Background(), request)
		fmt.Println(client.OutcomeOf(err), err)
	}
	// Output:
	// done <nil>
	// not executed a pause needs a reason
}

func ExampleClient_WatchEnvironments() {
	c, stop := exampleClient()
	defer stop()

	for m, err := range c.WatchEnvironments(context.Background(), &pb.WatchEnvironmentsRequest{Name: "production"}) {
		if err != nil || m.GetIndex() > 2 {
			break
		}
		fmt.Println(m.GetEnvironment().GetDeployedCommit())
	}
	// Output:
	// c0ffee1
	// c0ffee2
}

func ExampleClient_WaitForCommit() {
	c, stop := exampleClient()
	defer stop()

	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	environment, err := c.WaitForCommit(ctx, "production", "c0ffee3", nil)
	fmt.Println(environment.GetDeployedCommit(), err)
	// Output: c0ffee3 <nil>
}

// exampleClient returns a client of a node that stands in for a cluster.
func exampleClient() (c *client.Client, stop func()) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		panic(err)
	}
	server := grpc.NewServer()
	pb.RegisterEnvironmentServiceServer(server, exampleNode{})
	pb.RegisterCommitServiceServer(server, exampleNode{})
	go func() { _ = server.Serve(listener) }()
	c, err = client.New(client.Config{Addresses: []string{listener.Addr().String()}})
	if err != nil {
		panic(err)
	}
	return c, func() { c.Close(); server.Stop() }
}

type exampleNode struct {
	pb.UnimplementedEnvironmentServiceServer
	pb.UnimplementedCommitServiceServer
}

func (exampleNode) WaitForCommit(_ context.Context, r *pb.WaitForCommitRequest) (*pb.WaitForCommitResponse, error) {
	return &pb.WaitForCommitResponse{State: pb.CommitState_COMMIT_STATE_SERVED, Environment: &pb.Environment{DeployedCommit: r.GetCommit()}}, nil
}

func (exampleNode) PauseEnvironment(_ context.Context, r *pb.PauseEnvironmentRequest) (*pb.PauseEnvironmentResponse, error) {
	if r.GetReason() == "" {
		return nil, status.Error(codes.InvalidArgument, "a pause needs a reason")
	}
	return &pb.PauseEnvironmentResponse{}, nil
}

// WatchEnvironments breaks off after each message, so that the client has to resume.
func (exampleNode) WatchEnvironments(r *pb.WatchEnvironmentsRequest, stream grpc.ServerStreamingServer[pb.WatchEnvironmentsResponse]) error {
	index := r.GetAfterIndex() + 1
	return stream.Send(&pb.WatchEnvironmentsResponse{Index: index, Environment: &pb.Environment{DeployedCommit: fmt.Sprint("c0ffee", index)}})
}
