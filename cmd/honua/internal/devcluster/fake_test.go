package devcluster

import (
	"context"
	"net"
	"os"
	"testing"
	"time"

	"google.golang.org/grpc"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

const (
	commitA = "def456abc1230000000000000000000000000000"
	commitB = "abc123def4560000000000000000000000000000"
)

// envFakeNode is the variable that makes the test binary run as a node that
// answers health checks.
const envFakeNode = "HONUA_TEST_FAKE_NODE"

func TestMain(m *testing.M) {
	if os.Getenv(envFakeNode) != "" && len(os.Args) > 1 && os.Args[1] == "server" {
		os.Exit(fakeNodeMain())
	}
	os.Exit(m.Run())
}

// fakeAPI is a node's API whose answers a test chooses.
type fakeAPI struct {
	pb.UnimplementedDeploymentServiceServer
	pb.UnimplementedEnvironmentServiceServer
	pb.UnimplementedClusterServiceServer

	// watched has the messages that every watch of an environment gets, in this
	// order.
	watched []*pb.WatchEnvironmentsResponse
	approve func(*pb.ApproveDeploymentRequest)
}

// serve runs the API on loopback and returns its address.
func (f *fakeAPI) serve(t *testing.T) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer()
	pb.RegisterDeploymentServiceServer(server, f)
	pb.RegisterEnvironmentServiceServer(server, f)
	served := make(chan struct{})
	go func() {
		defer close(served)
		_ = server.Serve(listener)
	}()
	t.Cleanup(func() {
		server.Stop()
		wait.Receive(t, served)
	})
	return listener.Addr().String()
}

func (f *fakeAPI) GetStatus(context.Context, *pb.GetStatusRequest) (*pb.GetStatusResponse, error) {
	return &pb.GetStatusResponse{LeaderId: "node1"}, nil
}

// brokenExport is the reason for the risk of every plan.
const brokenExport = "wells: 5 features are at 0,0"

func (f *fakeAPI) PlanDeployment(context.Context, *pb.PlanDeploymentRequest) (*pb.PlanDeploymentResponse, error) {
	reason := &pb.PlanReason{Risk: pb.RiskLevel_RISK_LEVEL_HIGH, Message: brokenExport}
	return &pb.PlanDeploymentResponse{Plan: &pb.Plan{Reasons: []*pb.PlanReason{reason}}}, nil
}

func (f *fakeAPI) ApproveDeployment(_ context.Context, r *pb.ApproveDeploymentRequest) (*pb.ApproveDeploymentResponse, error) {
	f.approve(r)
	return &pb.ApproveDeploymentResponse{}, nil
}

func (f *fakeAPI) WatchEnvironments(_ *pb.WatchEnvironmentsRequest, stream grpc.ServerStreamingServer[pb.WatchEnvironmentsResponse]) error {
	for _, m := range f.watched {
		if err := stream.Send(m); err != nil {
			return err
		}
	}
	<-stream.Context().Done()
	return stream.Context().Err()
}

// eventually waits until a condition is true, and fails the test after a
// minute.
func eventually(t *testing.T, what string, condition func() bool) {
	t.Helper()
	deadline := time.NewTimer(time.Minute)
	defer deadline.Stop()
	ticker := time.NewTicker(10 * time.Millisecond)
	defer ticker.Stop()
	for !condition() {
		select {
		case <-ticker.C:
		case <-deadline.C:
			t.Fatalf("not within a minute: %s", what)
		}
	}
}
