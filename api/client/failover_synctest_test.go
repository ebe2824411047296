package client

import (
	"context"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/grpc/test/bufconn"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// scriptedEnvironments answers GetEnvironment with a function.
type scriptedEnvironments struct {
	pb.UnimplementedEnvironmentServiceServer
	get func() (*pb.GetEnvironmentResponse, error)
}

func (s scriptedEnvironments) GetEnvironment(context.Context, *pb.GetEnvironmentRequest) (*pb.GetEnvironmentResponse, error) {
	return s.get()
}

// inMemory returns a client of two addresses that both lead to a server in memory.
func inMemory(t *testing.T, get func() (*pb.GetEnvironmentResponse, error)) *Client {
	t.Helper()
	listener := bufconn.Listen(1 << 16)
	server := grpc.NewServer()
	pb.RegisterEnvironmentServiceServer(server, scriptedEnvironments{get: get})
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(server.Stop)
	dial := func(ctx context.Context, _ string) (net.Conn, error) { return listener.DialContext(ctx) }
	return newTestClient(t, Config{Addresses: []string{"a:1", "b:1"}, DialOptions: []grpc.DialOption{grpc.WithContextDialer(dial)}})
}

func TestOnlyTheFirstRetryAfterABrokenConnectionIsImmediate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var calls []time.Time
		c := inMemory(t, func() (*pb.GetEnvironmentResponse, error) {
			calls = append(calls, time.Now())
			if len(calls) < 3 {
				return nil, status.Error(codes.Unavailable, "connection reset")
			}
			return &pb.GetEnvironmentResponse{}, nil
		})
		if _, err := c.Environments().GetEnvironment(t.Context(), &pb.GetEnvironmentRequest{}); err != nil {
			t.Fatal(err)
		}
		if !calls[1].Equal(calls[0]) || !calls[2].After(calls[1]) {
			t.Errorf("attempts at %v", calls)
		}
	})
}
