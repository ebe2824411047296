package main

import (
	"strings"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestErrorsSayWhatToDo(t *testing.T) {
	t.Parallel()
	unknown := func(*pb.ApproveDeploymentRequest) (*pb.ApproveDeploymentResponse, error) {
		return nil, status.Error(codes.Unknown, "leadership lost")
	}
	noQuorum := func(*pb.ApproveDeploymentRequest) (*pb.ApproveDeploymentResponse, error) {
		return nil, refusal(codes.Unavailable, "NO_QUORUM", "no quorum: no leader is known")
	}
	denied := func(*pb.ApproveDeploymentRequest) (*pb.ApproveDeploymentResponse, error) {
		return nil, refusal(codes.PermissionDenied, "DENIED", "needs the role approver")
	}
	tooOld := func(*pb.ApproveDeploymentRequest) (*pb.ApproveDeploymentResponse, error) {
		return nil, explained(codes.InvalidArgument, "REQUEST_TOO_OLD", "request 0190-mine is older than what is remembered", nil)
	}
	tests := []struct {
		name   string
		answer func(*pb.ApproveDeploymentRequest) (*pb.ApproveDeploymentResponse, error)
		code   int
		says   []string
	}{
		{"unknown outcome", unknown, cli.ExitUnknown, []string{"the outcome is unknown", "--request-id 0190"}},
		{"no quorum for a retry", noQuorum, cli.ExitUnknown, []string{"the outcome is unknown: no quorum", "A majority of the voters"}},
		{"too old to tell", tooOld, cli.ExitUnknown, []string{"the outcome is unknown: request 0190-mine is older"}},
		{"denied", denied, cli.ExitDenied, []string{"needs the role approver"}},
	}
	first := honua(t, "deployment", "approve", "d", "--timeout", "400ms", "--address", (&fakeAPI{approve: noQuorum}).serve(t))
	if first.code != cli.ExitNoLeader || !strings.HasPrefix(first.err, "Error: no quorum: no leader is known") {
		t.Errorf("a first attempt without a quorum exits with %d: %s", first.code, first.err)
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			api := &fakeAPI{approve: test.answer}
			got := honua(t, "deployment", "approve", "d", "--timeout", "400ms", "--address", api.serve(t), "--request-id", "0190-mine")
			if got.code != test.code || got.out != "" {
				t.Errorf("exit code %d, printed %q", got.code, got.out)
			}
			for _, text := range test.says {
				if !strings.Contains(got.err, text) {
					t.Errorf("%q does not say %q", got.err, text)
				}
			}
		})
	}
}
